// The KafkaJS client of versions.py: versions.mjs BOOTSTRAP TOPIC
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'
import { packages } from '../../lib/frame.mjs'

const [bootstrap, topic] = process.argv.slice(2)
const { Kafka, Partitioners, logLevel } = createRequire(packages)('kafkajs')
const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING, retry: { maxRetryTime: 500 } })
const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner })
await producer.connect()

async function send(word) {
  const [key, version, value] = word.split(':')
  try {
    await producer.send({ topic, messages: [{ key, value, headers: { 'headwater-version': version } }] })
    return 'ok'
  } catch (error) {
    return error.type === 'INVALID_RECORD' ? 'refused' : error.type ?? error.name
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  for (const result of await Promise.all(line.split(' ').map(send))) console.log(result)
}
await producer.disconnect()
