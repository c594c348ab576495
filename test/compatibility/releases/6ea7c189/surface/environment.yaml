# What this release offered to programs. It is recorded, and never edited.

flow: output
COLOUR: {}
HOME: {}
HOST: {}
PATH: {}
PORT_HTTP: {}
STARLING_ALLOCATION: {}
STARLING_JOB: {}
STARLING_NODE: {}
STARLING_SLOT: {}
STARLING_TASK: {}
