/** The release of Mesos whose behaviour this door has. Clients choose their calls by it. */
export const mesosVersion = '1.11.0'
