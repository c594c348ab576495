# yaml-language-server: $schema=http://127.0.0.1:4600/v1/job-schema.json
# Set the secret first: starling secret set shop/db --file password
# Until it is set, the job waits.
id: shop/backend
tasks:
  - name: main
    process:
      command: [sh, -c, 'echo "the password has ${#DB_PASSWORD} characters"; exec sleep 3600']
    env:
      DB_HOST: db.example.com
      DB_PASSWORD:
        secret: shop/db  # the secret is read when the task starts
    resources:
      cpu: 50            # millicores: 1000 is one core
      memory: 16         # MiB
