variable "name" {
  description = "The name of the cluster, with which the names of its machines begin."
  type        = string
  default     = "starling"
}

variable "release" {
  description = "The URL of a directory with the files of a release. The machines have to reach it."
  type        = string
}

variable "machines" {
  description = "How many machines there are. Begin with one, which founds the cluster."
  type        = number
  default     = 1
}

variable "mesh" {
  description = "Whether a new cluster has the mesh. Without it the ports of tasks are open and unencrypted."
  type        = bool
  default     = true
}

variable "join_token" {
  description = "The token that `starling join-command` prints on a machine of the cluster."
  type        = string
  sensitive   = true
  default     = null

  validation {
    condition     = var.join_token != null || var.machines == 1
    error_message = "More than one machine need a join_token, or each would found a cluster of its own."
  }
}

variable "ssh_from" {
  description = "The networks from which people may use SSH, such as [\"203.0.113.0/24\"]."
  type        = list(string)
}

variable "join" {
  description = "The addresses that `starling join-command` prints after --join."
  type        = string
  default     = ""

  validation {
    condition     = var.join != "" || var.join_token == null
    error_message = "A join_token needs the addresses in join, too."
  }
}

variable "region" {
  description = "The region of all machines, such as fra1."
  type        = string
}

variable "ssh_keys" {
  description = "The fingerprints of SSH keys of the account."
  type        = list(string)
}

variable "machine_type" {
  description = "The size of the droplets."
  type        = string
  default     = "s-2vcpu-4gb"
}

variable "ip_range" {
  description = "The addresses of the new VPC. Keep them outside 10.96.0.0/12, 10.112.0.0/12 and every other VPC of the account."
  type        = string
  default     = "10.66.0.0/20"
}

variable "vpc_uuid" {
  description = "An existing VPC to use instead. Set it if the cluster already has machines in one."
  type        = string
  default     = null
}
