package org.apache.kafka.common.utils;

import java.io.FilterInputStream;
import java.nio.ByteBuffer;

/** Kafka 4.4 has moved this class, and Aiven's plugin 1.0.0 does not load without it. */
public final class ByteBufferInputStream extends FilterInputStream {
    public ByteBufferInputStream(ByteBuffer buffer) {
        super(new org.apache.kafka.common.utils.internals.ByteBufferInputStream(buffer));
    }
}
