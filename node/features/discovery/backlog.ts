/**
 * The length of the accept queue of a service's port. Clients wait there while the proxy lacks CPU. If it is full, the
 * kernel drops their packets, and they come back after ever longer pauses or are reset. The kernel lowers the number
 * to its `somaxconn`.
 */
export const backlog = 16_384
