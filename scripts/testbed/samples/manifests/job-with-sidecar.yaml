# Written anew, with the fields of application/job/job-sidecar.yaml in the examples of kubernetes/website.
apiVersion: batch/v1
kind: Job
metadata: { name: myjob }
spec:
  template:
    spec:
      restartPolicy: Never
      initContainers:
        - name: logshipper
          image: alpine:latest
          restartPolicy: Always
          command: [sh, -c, tail -F /opt/logs.txt]
          volumeMounts: [{ name: data, mountPath: /opt }]
      containers:
        - {
            name: myjob,
            image: "alpine:latest",
            command: [sh, -c, "date > /opt/logs.txt"],
            volumeMounts: [{ name: data, mountPath: /opt }],
          }
      volumes: [{ name: data, emptyDir: {} }]
