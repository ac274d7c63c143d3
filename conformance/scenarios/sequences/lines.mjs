// Writes each line of standard input with an idempotent producer: lines.mjs kafkajs|platformatic TOPIC
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'
import { bootstrap, packages } from '../../lib/frame.mjs'

const [client, topic] = process.argv.slice(2)
const lines = () => createInterface({ input: process.stdin })

async function kafkajs() {
  const { Kafka, logLevel } = createRequire(packages)('kafkajs')
  const producer = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING }).producer({ idempotent: true })
  await producer.connect()

  const sends = []
  for await (const value of lines()) {
    sends.push(producer.send({ topic, messages: [{ value }] }))
    // Concurrent sends keep their order only once the client has the topic's metadata and a connection.
    await sends[0]
  }
  await Promise.all(sends)
  await producer.disconnect()
}

async function platformatic() {
  const { Producer } = await import(packages + '@platformatic/kafka/dist/index.js')
  const producer = new Producer({ clientId: 'lines', bootstrapBrokers: [bootstrap], idempotent: true })

  // The client gives concurrent sends the same sequence number.
  for await (const value of lines()) await producer.send({ messages: [{ topic, value: Buffer.from(value) }] })
  await producer.close()
}

await { kafkajs, platformatic }[client]()
