variable "image" {
  default = "busybox"
}

job "relay" {
  group "origin" {
    count = 2
    network {
      port "http" { to = 80 }
    }
    service {
      name = "origin"
      port = "http"
      tags = ["traefik.http.routers.${NOMAD_JOB_NAME}.rule=Host(`origin.example.test`) && PathPrefix(`/api`)", "index=${NOMAD_ALLOC_INDEX}"]
      check {
        type     = "tcp"
        interval = "1s"
        timeout  = "5s"
      }
    }
    task "fill" {
      driver = "docker"
      user   = "1000"
      lifecycle { hook = "prestart" }
      config {
        image = var.image
        args  = ["sh", "-c", "echo '${NOMAD_GROUP_NAME} on ${node.unique.name}' > /alloc/data/index.html"]
      }
    }
    task "serve" {
      driver = "docker"
      config {
        image = var.image
        args  = ["httpd", "-f", "-h", "${NOMAD_ALLOC_DIR}/data"]
        ports = ["http"]
      }
    }
  }

  group "edge" {
    network {
      port "http" {
        static       = 8090
        to           = 80
        host_network = "lan"
      }
    }
    task "tunnel" {
      driver = "docker"
      lifecycle {
        hook    = "prestart"
        sidecar = true
      }
      config {
        image   = var.image
        args    = ["httpd", "-f", "-h", "/www"]
        ports   = ["http"]
        volumes = ["local/site:/www:ro"]
      }
      template {
        destination = "local/site/upstreams.txt"
        change_mode = "noop"
        data        = <<-EOT
          {{ range service "origin" -}}
          server {{ .Address }}:{{ .Port }}; # {{ .ServiceMeta.index }}
          {{ end -}}
        EOT
      }
    }
    task "client" {
      driver = "docker"
      config {
        image        = var.image
        command      = "/local/run.sh"
        args         = ["${ORIGIN}"]
        network_mode = "container:tunnel-${NOMAD_ALLOC_ID}"
      }
      template {
        destination = "local/run.sh"
        perms       = "755"
        data        = "#!/bin/sh\necho \"$1\" >/local/origin\nexec sleep 3600\n"
      }
      template {
        destination = "secrets/env"
        env         = true
        data        = <<-EOT
          {{ range nomadService "origin" }}ORIGIN={{ .Address }} {{ .Port }}{{ end }}
          {{ with nomadVar "nomad/jobs/relay" }}PASSWORD={{ .password | toJSON }}{{ end }}
        EOT
      }
    }
  }
}
