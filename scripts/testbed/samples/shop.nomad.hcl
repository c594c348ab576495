variable "tag" {
  type    = string
  default = "1.27"
}

locals {
  image = "nginx:${var.tag}"
}

/* Two groups become two jobs. */
job "Shop" {
  datacenters = ["dc1"]
  namespace   = "prod"
  meta { team = "checkout" }

  constraint {
    attribute = "${meta.rack}"
    operator  = "!="
    value     = "r1"
  }

  update {
    max_parallel     = 2
    min_healthy_time = "1m30s"
    auto_revert      = true
  }

  group "web" {
    count = 3
    constraint { distinct_hosts = true }

    network {
      port "http" { to = 80 }
      port "admin" { static = 9000 }
    }

    service {
      name = "web"
      port = "http"
      tags = [
        "public", # A comment within a list.
      ]
      check {
        type     = "http"
        path     = "/health"
        interval = "10s"
        timeout  = "2s"
      }
    }

    task "migrate" {
      driver = "docker"
      lifecycle { hook = "prestart" }
      config {
        image   = "migrate:1"
        command = "sh"
        args    = ["-c", "echo $${HOME} ${NOMAD_ALLOC_INDEX}"]
      }
    }

    task "server" {
      driver = "docker"
      config {
        image   = local.image
        ports   = ["http", "admin"]
        volumes = ["local/site.conf:/etc/nginx/conf.d/site.conf"]
      }
      env = { SELF = "${NOMAD_ADDR_http}", "quoted" : "a\tb" }
      template {
        destination = "local/site.conf"
        data        = <<-EOT
          server {
            listen {{ env "NOMAD_PORT_http" }};
          }
        EOT
      }
      resources {
        cpu        = 500
        memory     = 128
        memory_max = 256
      }
      kill_timeout = "20s"
    }
  }

  group "worker" {
    task "main" {
      driver = "raw_exec"
      config {
        command = "/usr/bin/work"
        args    = ["--node", "${node.unique.name}"]
      }
    }
    migrate { max_parallel = 1 }
  }
}
