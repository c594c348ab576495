# Written anew, with the fields of application/job/cronjob.yaml in the examples of kubernetes/website.
apiVersion: batch/v1
kind: CronJob
metadata: { name: hello }
spec:
  schedule: "* * * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          containers:
            [
              {
                name: hello,
                image: busybox,
                imagePullPolicy: IfNotPresent,
                command: [/bin/sh, -c, date],
              },
            ]
