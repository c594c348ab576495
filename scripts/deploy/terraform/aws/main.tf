# Makes a cluster on AWS, whose machines find each other by a tag. docs/operations/install.md explains the steps.
terraform {
  required_version = ">= 1.9"
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.0" }
  }
}

locals {
  # The first machine decides on the mesh, and the others follow the cluster.
  mesh = var.mesh ? "--mesh" : ""
  join = var.join_token == null ? local.mesh : "--join aws:starling=${var.name} --join-token ${var.join_token}"
}

data "aws_subnet" "first" {
  id = var.subnets[0]
}

data "aws_ami" "debian" {
  most_recent = true
  owners      = ["136693071363"] # This is the account of Debian.
  filter {
    name   = "name"
    values = ["debian-12-amd64-*"]
  }
}

resource "aws_security_group" "machines" {
  name   = var.name
  vpc_id = data.aws_subnet.first.vpc_id
  ingress {
    protocol  = "-1"
    from_port = 0
    to_port   = 0
    self      = true
  }
  ingress {
    protocol    = "tcp"
    from_port   = 22
    to_port     = 22
    cidr_blocks = var.ssh_from
  }
  egress {
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
}

resource "aws_iam_role" "machines" {
  name = var.name
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

resource "aws_iam_role_policy" "find_machines" {
  role = aws_iam_role.machines.id
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "ec2:DescribeInstances", Resource = "*" }]
  })
}

resource "aws_iam_instance_profile" "machines" {
  name = var.name
  role = aws_iam_role.machines.name
}

resource "aws_instance" "machine" {
  count                  = var.machines
  ami                    = data.aws_ami.debian.id
  instance_type          = var.machine_type
  subnet_id              = element(var.subnets, count.index)
  key_name               = var.ssh_key
  vpc_security_group_ids = [aws_security_group.machines.id]
  iam_instance_profile   = aws_iam_instance_profile.machines.name
  tags                   = { Name = "${var.name}-${count.index}", starling = var.name }
  user_data = templatefile("${path.module}/../../cloud-init.yaml", {
    release = var.release
    options = "--listen 0.0.0.0:4601 --cloud aws ${local.join}"
  })
  root_block_device {
    volume_size = 50
    encrypted   = true
  }
  # With one hop, containers that have a network of their own cannot read the token in the user data.
  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }
  # A new token or a new image must not replace the machines that run.
  lifecycle {
    ignore_changes = [user_data, ami]
  }
}

output "addresses" {
  value = [for each in aws_instance.machine : coalesce(each.public_ip, each.private_ip)]
}
