# A dashboard that calls an API through Consul Connect, and a job on a CNI network.
variable "image" {
  default = "busybox"
}

job "counter" {
  group "dashboard" {
    network {
      mode = "bridge"
      port "http" {
        static = 9002
        to     = 9002
      }
    }
    service {
      name = "dashboard"
      port = "http"
      connect {
        sidecar_service {
          proxy {
            upstreams {
              destination_name = "count-api"
              local_bind_port  = 8080
            }
          }
        }
      }
    }
    task "web" {
      driver = "docker"
      env {
        API = "http://${NOMAD_UPSTREAM_ADDR_count_api}"
      }
      config {
        image = var.image
        args  = ["sh", "-c", "echo dashboard >/tmp/index.html && exec httpd -f -p 9002 -h /tmp"]
      }
    }
  }

  group "api" {
    network {
      mode = "bridge"
    }
    service {
      name = "count-api"
      port = "9001"
      connect {
        sidecar_service {}
      }
      check {
        type     = "http"
        path     = "/"
        expose   = true
        interval = "1s"
        timeout  = "1s"
      }
    }
    task "api" {
      driver = "docker"
      config {
        image = var.image
        args  = ["sh", "-c", "echo api >/tmp/index.html && exec httpd -f -p 127.0.0.1:9001 -h /tmp"]
      }
    }
  }

  group "plain" {
    network {
      mode = "cni/shop"
    }
    service {
      name         = "plain"
      port         = 3100
      address_mode = "alloc"
    }
    task "plain" {
      driver = "docker"
      template {
        destination = "local/apis"
        change_mode = "noop"
        data        = "{{ len (service \"count-api\") }}"
      }
      config {
        image = var.image
        args  = ["sh", "-c", "echo plain >/tmp/index.html && exec httpd -f -p 3100 -h /tmp"]
      }
    }
  }
}
