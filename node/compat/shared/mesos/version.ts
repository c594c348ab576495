/** The Mesos release that Starling is compatible with. Clients choose their calls by it. */
export const mesosVersion = '1.11.0'
