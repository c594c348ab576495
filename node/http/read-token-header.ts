/** The request header for the `readToken` of a write. Clients load this file alone. */
export const readTokenHeader = 'starling-read-token'

/** The CLI and the console send a token for this long. Replication takes far less time, and keys can be rotated. */
export const readTokenKeptMs = 30_000
