/**
 * The headers of SPDY/3.1. All that one side sends are one stream of zlib, which begins with a dictionary and is
 * flushed after each frame. So a block can be inflated by itself, given the text before it.
 */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib'

/** The dictionary of the specification, section 2.6.10.1: these words with their lengths, and then the text. */
const words =
  'options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language,accept-ranges,age,all' +
  'ow,authorization,cache-control,connection,content-base,content-encoding,content-language,content-length,conten' +
  't-location,content-md5,content-range,content-type,date,etag,expect,expires,from,host,if-match,if-modified-sinc' +
  'e,if-none-match,if-range,if-unmodified-since,last-modified,location,max-forwards,pragma,proxy-authenticate,pro' +
  'xy-authorization,range,referer,retry-after,server,te,trailer,transfer-encoding,upgrade,user-agent,vary,via,war' +
  'ning,www-authenticate,method,get,status,200 OK,version,HTTP/1.1,url,public,set-cookie,keep-alive,origin'
const text =
  '100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505203 Non-Authoritativ' +
  'e Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized403 Forbidden404 Not Found500 I' +
  'nternal Server Error501 Not Implemented503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec' +
  ' 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,application/xm' +
  'l,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=' +
  'iso-8859-1,utf-,*,enq=0.'

function withLength(word: string): Buffer {
  return Buffer.concat([Buffer.of(0, 0, 0, word.length), Buffer.from(word)])
}

export const dictionary = Buffer.concat([...words.split(',').map(withLength), Buffer.from(text)])

/** kubectl sends some 70 bytes for each stream. */
const blockBytes = 16 * 1024
/** So far back zlib may refer. */
const windowBytes = 32 * 1024
/** zlib would take 16 KiB for the output of each block, however small that is. */
const chunkSize = 256
const flushed = { finishFlush: constants.Z_SYNC_FLUSH }

/** Returns the function that reads one block after the other. It throws if a block is damaged or too large. */
export function headerReader(): (block: Buffer) => Map<string, string> {
  let window: Buffer | undefined
  return (block) => {
    // The stream begins with two bytes, and with the checksum of the dictionary if a flag in them says so.
    const start = window !== undefined ? 0 : block.readUInt8(1) & 0x20 ? 6 : 2
    window ??= dictionary
    const options = { ...flushed, chunkSize, dictionary: window, maxOutputLength: blockBytes }
    const plain = inflateRawSync(block.subarray(start), options)
    window = Buffer.concat([window, plain]).subarray(-windowBytes)
    return parse(plain)
  }
}

/** A block has the number of its headers, and then each name and value after its length. */
function parse(block: Buffer): Map<string, string> {
  let at = 4
  const next = () => {
    const start = at + 4
    at = start + block.readUInt32BE(at)
    return block.toString('utf8', start, at)
  }
  const headers = new Map<string, string>()
  for (let left = block.readUInt32BE(0); left > 0; left--) headers.set(next().toLowerCase(), next())
  return headers
}

const zlibStart = Buffer.of(0x78, 0x01)
const empty = deflateRawSync(Buffer.alloc(4), flushed)

/** The block of a reply, which has no headers. */
export function noHeaders(isFirst: boolean): Buffer {
  return isFirst ? Buffer.concat([zlibStart, empty]) : empty
}
