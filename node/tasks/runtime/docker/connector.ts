/**
 * A program that runs in the network of a container, connects to a port of its loopback, and hands the socket over. It
 * reads nothing, so that its parent also gets what a server says first.
 */
import { connect } from 'node:net'

const socket = connect({ host: 'localhost', port: Number(process.argv[2]) }).pause()
socket.once('error', () => process.exit(1))
socket.once('connect', () => process.send!('connected', socket, () => process.disconnect!()))
