# Written anew, with the fields of AI/vllm-deployment in kubernetes/examples.
apiVersion: apps/v1
kind: Deployment
metadata: { name: vllm }
spec:
  selector: { matchLabels: { app: gemma } }
  template:
    metadata: { labels: { app: gemma } }
    spec:
      containers:
        - name: inference-server
          image: vllm/vllm-openai:v0.11.0
          resources:
            requests: { cpu: "2", memory: 10Gi, ephemeral-storage: 10Gi, nvidia.com/gpu: "1" }
            limits: { cpu: "2", memory: 10Gi, ephemeral-storage: 10Gi, nvidia.com/gpu: "1" }
          command: [python3, -m, vllm.entrypoints.openai.api_server]
          args: ["--model=$(MODEL_ID)", --port=8080]
          env:
            - { name: MODEL_ID, value: google/gemma-3-1b-it }
            - {
                name: HUGGING_FACE_HUB_TOKEN,
                valueFrom: { secretKeyRef: { name: hf-secret, key: hf_token } },
              }
          volumeMounts: [{ mountPath: /dev/shm, name: dshm }]
      volumes: [{ name: dshm, emptyDir: { medium: Memory } }]
---
apiVersion: v1
kind: Service
metadata: { name: vllm }
spec:
  type: ClusterIP
  selector: { app: gemma }
  ports: [{ protocol: TCP, port: 8080, targetPort: 8080 }]
