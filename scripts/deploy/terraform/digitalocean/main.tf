# Makes a cluster on DigitalOcean. Its machines join by addresses, because each would need a token of the account to
# find the others by a tag. docs/operations/install.md explains the steps.
terraform {
  required_version = ">= 1.9"
  required_providers {
    digitalocean = { source = "digitalocean/digitalocean", version = "~> 2.0" }
  }
}

locals {
  # The first machine decides on the mesh, and the others follow the cluster.
  mesh = var.mesh ? "--mesh" : ""
  join = var.join_token == null ? local.mesh : "--join ${var.join} --join-token ${var.join_token}"
  # The first address of a droplet is its public one, so the shell of cloud-init asks for the private one.
  address = "$(curl -fsS http://169.254.169.254/metadata/v1/interfaces/private/0/ipv4/address)"
}

# The default VPC of some regions is within 10.96.0.0/12 or 10.112.0.0/12, Starling's usual ranges for services and the mesh.
resource "digitalocean_vpc" "machines" {
  count    = var.vpc_uuid == null ? 1 : 0
  name     = var.name
  region   = var.region
  ip_range = var.ip_range
}

resource "digitalocean_tag" "machines" {
  name = var.name
}

resource "digitalocean_firewall" "machines" {
  name = var.name
  tags = [digitalocean_tag.machines.id]
  inbound_rule {
    protocol         = "tcp"
    port_range       = "22"
    source_addresses = var.ssh_from
  }
  dynamic "inbound_rule" {
    for_each = ["tcp", "udp"]
    content {
      protocol    = inbound_rule.value
      port_range  = "1-65535"
      source_tags = [digitalocean_tag.machines.id]
    }
  }
  dynamic "outbound_rule" {
    for_each = ["tcp", "udp"]
    content {
      protocol              = outbound_rule.value
      port_range            = "1-65535"
      destination_addresses = ["0.0.0.0/0", "::/0"]
    }
  }
}

resource "digitalocean_droplet" "machine" {
  count    = var.machines
  name     = "${var.name}-${count.index}"
  region   = var.region
  size     = var.machine_type
  image    = "ubuntu-24-04-x64"
  ssh_keys = var.ssh_keys
  vpc_uuid = coalesce(var.vpc_uuid, one(digitalocean_vpc.machines[*].id))
  tags     = [digitalocean_tag.machines.id]
  user_data = templatefile("${path.module}/../../cloud-init.yaml", {
    release = var.release
    options = "--listen 0.0.0.0:4601 --advertise ${local.address} --cloud digitalocean ${local.join}"
  })
  depends_on = [digitalocean_firewall.machines]
  # A new token or VPC must not replace the machines that run.
  lifecycle {
    ignore_changes = [user_data, vpc_uuid]
  }
}

output "addresses" {
  value = digitalocean_droplet.machine[*].ipv4_address
}
