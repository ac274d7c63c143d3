<!-- @component The worker's connector classes, by the system that they connect to. -->
<script lang="ts">
  import type { PluginInfo } from '$lib/api/platform'
  import Text from '$lib/ui/Text.svelte'
  import { shortClass } from './status'

  let { plugins, onchoose }: { plugins: PluginInfo[]; onchoose: (name: string) => void } = $props()

  /** By the end of the class name, without `Connector`. */
  const SYSTEMS: [ending: string, title: string, note: string][] = [
    ['Postgres', 'PostgreSQL', 'Row changes from the WAL'],
    ['MySql', 'MySQL', 'Row changes from the binlog'],
    ['MariaDb', 'MariaDB', 'Row changes from the binlog'],
    ['MongoDb', 'MongoDB', 'Changes as Debezium events'],
    ['MongoSource', 'MongoDB', 'Change stream documents'],
    ['MongoSink', 'MongoDB', 'Documents of a collection'],
    ['JdbcSource', 'SQL database', 'Polls tables or a query'],
    ['connector.jdbc.JdbcSink', 'SQL database', 'Applies Debezium events'],
    ['JdbcSink', 'SQL database', 'Inserts or upserts rows'],
    ['OutboxSource', 'Outbox table', 'Events of an application'],
    ['DirectorySource', 'Directory', 'CSV and JSON files'],
    ['FileStreamSource', 'File', 'A record for each line'],
    ['FileStreamSink', 'File', 'A line for each record'],
    ['HttpSource', 'HTTP', 'Polls an API'],
    ['HttpSink', 'HTTP', 'Requests to an API'],
    ['S3Source', 'Amazon S3', 'Objects of a bucket'],
    ['S3Sink', 'Amazon S3', 'Objects in a bucket'],
    ['AwsLambdaSink', 'AWS Lambda', 'Invokes a function'],
    ['ElasticsearchSink', 'Elasticsearch', 'Documents of an index'],
    ['OpensearchSink', 'OpenSearch', 'Documents of an index'],
    ['RedisSink', 'Redis', 'Keys or streams'],
    ['SalesforceBulkApiSource', 'Salesforce', 'Objects, by the Bulk API'],
    ['Datagen', 'Sample data', 'Generated records'],
    ['MirrorSource', 'Kafka mirror', 'Topics of another cluster'],
    ['MirrorCheckpoint', 'Kafka mirror offsets', 'Groups of another cluster'],
    ['MirrorHeartbeat', 'Kafka mirror heartbeats', 'For monitoring a mirror'],
  ]
  const SECTIONS = { source: 'Read into Kafka from', sink: 'Write from Kafka to' }

  function choices(type: string) {
    // A Java worker lists a class once for each version.
    const names = new Set(plugins.filter(plugin => plugin.type === type).map(plugin => plugin.class))
    const described = [...names].map(name => {
      const [, title = shortClass(name), note = name] = SYSTEMS.find(([ending]) => name.endsWith(`.${ending}Connector`)) ?? []
      return { name, title, note }
    })
    return described.sort((a, b) => a.title.localeCompare(b.title))
  }
</script>

{#each Object.entries(SECTIONS) as [type, heading] (type)}
  <fieldset>
    <legend><h3>{heading}</h3></legend>
    {#each choices(type) as { name, title, note } (name)}
      <button type="button" title={name} onclick={() => onchoose(name)}>
        <b class="clip"><Text text={title} /></b> <span class="note clip"><Text text={note} /></span>
      </button>
    {/each}
  </fieldset>
{/each}

<style>
  fieldset {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(170px, 1fr));
    gap: 8px;
  }
  legend {
    padding-bottom: 8px;
  }
  button {
    display: grid;
    padding: 6px 10px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
  }
  button:hover {
    border-color: var(--accent);
    background: var(--selected);
  }
</style>
