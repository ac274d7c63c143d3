// For bench/registry: `AvroSpeed COUNT` writes and reads COUNT generic records with Apache Avro, and prints the records per CPU second of each.
// Writer, reader, encoder and decoder are reused. There is no registry, so this is the least that a serializer costs.
import java.io.ByteArrayOutputStream;
import java.lang.management.ManagementFactory;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;

public class AvroSpeed {
    static final Schema SCHEMA = SchemaBuilder.record("Flight").fields().requiredLong("time").requiredString("carrier").requiredInt("number")
        .requiredString("origin").requiredString("destination").optionalInt("delay").requiredDouble("distance").requiredBoolean("cancelled").endRecord();
    static final byte[] PREFIX = {0, 0, 0, 0, 1};

    static double cpuSeconds() {
        return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime() / 1e9;
    }

    public static void main(String[] arguments) throws Exception {
        int count = Integer.parseInt(arguments[0]);
        GenericRecord[] flights = new GenericRecord[1024];
        for (int number = 0; number < flights.length; number++) {
            Object[] values = {1_357_016_400_000L + number * 60_000L, "United Air Lines", number, "EWR", "IAH", number % 8 == 0 ? null : number % 90, 1400.5, number % 8 == 0};
            flights[number] = new GenericData.Record(SCHEMA);
            for (int field = 0; field < values.length; field++) flights[number].put(field, values[field]);
        }
        byte[][] records = new byte[flights.length][];
        double began = cpuSeconds();
        write(flights, records, count);
        double written = cpuSeconds();
        read(records, flights.clone(), count);
        System.out.println(count / (written - began) + " " + count / (cpuSeconds() - written));
    }

    static void write(GenericRecord[] flights, byte[][] records, int count) throws Exception {
        GenericDatumWriter<GenericRecord> writer = new GenericDatumWriter<>(SCHEMA);
        BinaryEncoder encoder = null;
        for (int index = 0; index < count; index++) {
            ByteArrayOutputStream out = new ByteArrayOutputStream(64);
            out.write(PREFIX);
            encoder = EncoderFactory.get().binaryEncoder(out, encoder);
            writer.write(flights[index % flights.length], encoder);
            encoder.flush();
            records[index % records.length] = out.toByteArray();
        }
    }

    static void read(byte[][] records, GenericRecord[] flights, int count) throws Exception {
        GenericDatumReader<GenericRecord> reader = new GenericDatumReader<>(SCHEMA);
        BinaryDecoder decoder = null;
        for (int index = 0; index < count; index++) {
            byte[] record = records[index % records.length];
            decoder = DecoderFactory.get().binaryDecoder(record, PREFIX.length, record.length - PREFIX.length, decoder);
            flights[index % flights.length] = reader.read(null, decoder);
        }
    }
}
