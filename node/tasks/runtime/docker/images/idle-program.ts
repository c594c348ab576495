/**
 * The program of the container that holds the network of a group. It sleeps until it is killed. It is made here,
 * because a node may reach no registry, and the image of a task may have neither a shell nor `sleep`.
 */
import { RuntimeFailure } from '../../runtime.ts'

/** By the names that the engine has for processors. `machine` is the number that ELF has for them. */
const processors: { readonly [name: string]: { machine: number; code: string[] } } = {
  amd64: {
    machine: 62,
    code: [
      'b822000000', // mov eax, 34 (pause)
      '0f05', // syscall
      'ebf7', // jmp to the beginning
    ],
  },
  arm64: {
    machine: 183,
    code: [
      '000080d2', // mov x0, 0
      '010080d2', // mov x1, 0
      '020080d2', // mov x2, 0
      '030080d2', // mov x3, 0
      '280980d2', // mov x8, 73 (ppoll)
      '010000d4', // svc 0
      'faffff17', // b to the beginning
    ],
  },
}

const fileHeaderBytes = 64
const segmentHeaderBytes = 56
const address = 0x40_0000

/** Returns an ELF file with one segment. The comments have the names that the fields have in elf(5). */
export function idleProgram(processor: string): Buffer {
  const known = Object.hasOwn(processors, processor) ? processors[processor] : undefined
  if (known === undefined) {
    const message = `network: group needs amd64 or arm64, and this node has ${processor}: write network: host`
    throw new RuntimeFailure('network-failed', message, true)
  }
  const codeAt = fileHeaderBytes + segmentHeaderBytes
  const file = Buffer.concat([Buffer.alloc(codeAt), Buffer.from(known.code.join(''), 'hex')])
  file.write('\x7fELF\x02\x01\x01', 'latin1') // e_ident: 64 bits, little-endian
  file.writeUInt16LE(2, 16) // e_type: a program
  file.writeUInt16LE(known.machine, 18) // e_machine
  file.writeUInt32LE(1, 20) // e_version
  file.writeUInt32LE(address + codeAt, 24) // e_entry
  file.writeUInt32LE(fileHeaderBytes, 32) // e_phoff
  file.writeUInt16LE(fileHeaderBytes, 52) // e_ehsize
  file.writeUInt16LE(segmentHeaderBytes, 54) // e_phentsize
  file.writeUInt16LE(1, 56) // e_phnum
  const segment = file.subarray(fileHeaderBytes)
  segment.writeUInt32LE(1, 0) // p_type: to be loaded
  segment.writeUInt32LE(5, 4) // p_flags: to be read and run
  segment.writeUInt32LE(address, 16) // p_vaddr
  segment.writeUInt32LE(file.length, 32) // p_filesz
  segment.writeUInt32LE(file.length, 40) // p_memsz
  segment.writeUInt32LE(0x1_0000, 48) // p_align
  return file
}
