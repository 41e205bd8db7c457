package dev.keelraft.testsupport;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks tests with many cases. The usual build runs a sample of the cases, and the profile {@code long} runs the tests again with all
 * cases. A test gets its cases from {@link Seeds} or {@link Runs}. The sample of a jqwik property is a tenth of its tries.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@org.junit.jupiter.api.Tag("sampled")
@net.jqwik.api.Tag("sampled")
public @interface Sampled {}
