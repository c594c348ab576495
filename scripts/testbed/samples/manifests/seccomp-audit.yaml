# Written anew, with the fields of pods/security/seccomp/ga/audit-pod.yaml in the examples of kubernetes/website.
apiVersion: v1
kind: Pod
metadata: { name: audit-pod }
spec:
  securityContext: { seccompProfile: { type: Localhost, localhostProfile: profiles/audit.json } }
  containers:
    - {
        name: echo,
        image: "hashicorp/http-echo:0.2.3",
        args: [-text=hello],
        securityContext: { allowPrivilegeEscalation: false },
      }
