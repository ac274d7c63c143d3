import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;

/**
 * Writes segments of message formats 0 and 1 with the reference's own builder, and what its own reader finds in them. From the
 * repository's root, with its jars in LIBS:
 *   java -cp "$LIBS/*" conformance/oracles/records/OldFormats.java crates/types/records/testdata
 * `format-N.dump` is what the reference's kafka-dump-log says of a copy under a segment's name, without the first line:
 *   java -cp "$LIBS/*" org.apache.kafka.tools.DumpLogSegments --print-data-log --files 00000000000000000000.log
 */
public class OldFormats {
    static final CompressionType[] CODECS = {CompressionType.NONE, CompressionType.GZIP, CompressionType.SNAPPY, CompressionType.LZ4};
    static final long START_MS = 1_450_000_000_000L;

    public static void main(String[] args) throws Exception {
        for (byte magic = 0; magic < 2; magic++) {
            Path segment = Path.of(args[0], "format-" + magic + ".log");
            ByteBuffer out = ByteBuffer.allocate(1 << 20);
            long offset = 0;
            for (int round = 0; round < 3; round++)
                for (CompressionType codec : CODECS)
                    offset = batch(out, magic, codec, offset, round);
            out.flip();
            byte[] bytes = new byte[out.remaining()];
            out.get(bytes);
            Files.write(segment, bytes);
            try (FileRecords records = FileRecords.open(segment.toFile(), false);
                 PrintStream text = new PrintStream(Path.of(args[0], "format-" + magic + ".txt").toFile(), StandardCharsets.UTF_8)) {
                for (Record record : records.records())
                    text.printf("%d %d %s %s%n", record.offset(), record.timestamp(), string(record.key()), string(record.value()));
            }
        }
    }

    /** Five records, one of them without value, one without key; in the second round an offset is missing, as compaction leaves it. */
    static long batch(ByteBuffer out, byte magic, CompressionType codec, long offset, int round) {
        boolean stamped = magic > 0 && round == 2;
        ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
        MemoryRecordsBuilder builder = MemoryRecords.builder(buffer, magic, Compression.of(codec).build(),
            stamped ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME, offset, stamped ? START_MS + offset * 1000 : -1);
        for (int i = 0; i < 5; i++, offset++) {
            if (round == 1 && i == 2)
                continue;
            byte[] key = i == 4 ? null : ("key-" + offset % 7).getBytes(StandardCharsets.UTF_8);
            byte[] value = i == 3 ? null : ("value of " + offset + " ").repeat(3).getBytes(StandardCharsets.UTF_8);
            builder.appendWithOffset(offset, magic == 0 ? -1 : START_MS + offset * 1000 - (i % 2) * 1500, key, value);
        }
        out.put(builder.build().buffer());
        return offset;
    }

    static String string(ByteBuffer bytes) {
        return bytes == null ? "null" : "\"" + StandardCharsets.UTF_8.decode(bytes) + "\"";
    }
}
