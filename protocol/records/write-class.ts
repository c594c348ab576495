/** The classes of writes, in the order in which a node stops them while the replicated state fills up. */
export type WriteClass =
  /** A client's job, edit or variable. */
  | 'value'
  /** An instance that is new on the node. */
  | 'instance'
  /** What a node records by itself and can record later, such as a proven version or a volume checkpoint. */
  | 'finding'
  /** An instance of a slot that the node had before, a volume that has moved to it, or an automatic rollback. */
  | 'replacement'
  /** A small write by which people steer the cluster, such as a drain. */
  | 'control'
  | 'deletion'
