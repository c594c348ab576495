# Makes a cluster on GCE, whose machines find each other by a network tag. docs/operations/install.md explains the steps.
terraform {
  required_version = ">= 1.9"
  required_providers {
    google = { source = "hashicorp/google", version = "~> 7.0" }
  }
}

locals {
  # The first machine decides on the mesh, and the others follow the cluster.
  mesh = var.mesh ? "--mesh" : ""
  join = var.join_token == null ? local.mesh : "--join gce:${var.name} --join-token ${var.join_token}"
}

resource "google_compute_firewall" "machines" {
  name        = "${var.name}-machines"
  network     = var.network
  source_tags = [var.name]
  target_tags = [var.name]
  allow {
    protocol = "all"
  }
}

resource "google_compute_firewall" "ssh" {
  name          = "${var.name}-ssh"
  network       = var.network
  source_ranges = var.ssh_from
  target_tags   = [var.name]
  allow {
    protocol = "tcp"
    ports    = ["22"]
  }
}

resource "google_service_account" "machines" {
  account_id = "${var.name}-machines"
}

resource "google_project_iam_custom_role" "find_machines" {
  role_id     = "${replace(var.name, "-", "_")}_find_machines"
  title       = "Find the machines of ${var.name}"
  permissions = ["compute.instances.list"]
}

resource "google_project_iam_member" "find_machines" {
  project = google_service_account.machines.project
  role    = google_project_iam_custom_role.find_machines.name
  member  = google_service_account.machines.member
}

resource "google_compute_instance" "machine" {
  count        = var.machines
  name         = "${var.name}-${count.index}"
  zone         = element(var.zones, count.index)
  machine_type = var.machine_type
  tags         = [var.name]
  metadata = {
    user-data = templatefile("${path.module}/../../cloud-init.yaml", {
      release = var.release
      options = "--listen 0.0.0.0:4601 --cloud gce ${local.join}"
    })
  }
  # The images of Debian on GCE have no cloud-init.
  boot_disk {
    initialize_params {
      image = "ubuntu-os-cloud/ubuntu-2404-lts-amd64"
      size  = 50
    }
  }
  network_interface {
    network = var.network
    access_config {}
  }
  service_account {
    email  = google_service_account.machines.email
    scopes = ["https://www.googleapis.com/auth/compute.readonly"]
  }
  # The user data counts only at the first boot, and gcloud adds its keys for SSH to the metadata.
  lifecycle {
    ignore_changes = [metadata]
  }
}

output "addresses" {
  value = google_compute_instance.machine[*].network_interface[0].access_config[0].nat_ip
}
