package dev.keelraft.example.server;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads truth values as Go does, and thus etcd's flags. */
final class GoBoolean implements ITypeConverter<Boolean> {
    @Override
    public Boolean convert(String text) {
        if (!text.matches("(?i)true|t|1|false|f|0|")) {
            throw new TypeConversionException("'" + text + "' is neither true nor false");
        }
        return text.matches("(?i)true|t|1");
    }
}
