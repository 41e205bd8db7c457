package dev.keelraft.testsupport;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** Gives each jqwik property the seed of {@link Runs}, and a {@link Sampled} one its number of tries. jqwik loads this class as a service. */
public final class PropertyRuns implements AroundPropertyHook {
    private static final int DEFAULT_TRIES = 1_000;

    /** Creates the hook. */
    public PropertyRuns() {}

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    /** Runs before other hooks, so that they can change the number of tries again. */
    @Override
    public int aroundPropertyProximity() {
        return -50;
    }

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        PropertyAttributes attributes = context.attributes();
        if (attributes.seed().isEmpty()) {
            attributes.setSeed(Long.toString(Runs.firstSeed()));
        }
        if (context.targetMethod().isAnnotationPresent(Sampled.class)
                || context.containerClass().isAnnotationPresent(Sampled.class)) {
            int tries = attributes.tries().orElse(DEFAULT_TRIES);
            attributes.setTries(Runs.of(Math.max(1, tries / 10), tries));
        }
        return property.execute();
    }
}
