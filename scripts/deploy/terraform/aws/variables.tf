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

variable "subnets" {
  description = "The ids of subnets of one VPC that reach the internet. The machines are spread over them."
  type        = list(string)
}

variable "ssh_key" {
  description = "The name of a key pair of EC2."
  type        = string
}

variable "machine_type" {
  description = "An instance type with x86 processors."
  type        = string
  default     = "m6i.large"
}
