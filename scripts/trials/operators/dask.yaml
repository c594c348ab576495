# A Dask cluster with one worker. The operator makes its Deployments, its Service and its DaskWorkerGroup.
apiVersion: kubernetes.dask.org/v1
kind: DaskCluster
metadata: { name: simple }
spec:
  worker:
    replicas: 1
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: worker
          image: local/operators:1
          args: [dask, worker, --name, $(DASK_WORKER_NAME), --nthreads, "1", --no-nanny]
  scheduler:
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: scheduler
          image: local/operators:1
          args: [dask, scheduler]
          ports:
            [{ name: tcp-comm, containerPort: 8786 }, { name: http-dashboard, containerPort: 8787 }]
          readinessProbe: { httpGet: { port: http-dashboard, path: /health }, periodSeconds: 2 }
    service:
      type: ClusterIP
      selector: { dask.org/cluster-name: simple, dask.org/component: scheduler }
      ports:
        - { name: tcp-comm, port: 8786, targetPort: tcp-comm }
        - { name: http-dashboard, port: 8787, targetPort: http-dashboard }
