package dev.keelraft.testsupport;

import net.jqwik.api.Property;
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
        boolean isSampled = context.targetMethod().isAnnotationPresent(Sampled.class)
                || context.containerClass().isAnnotationPresent(Sampled.class);
        long seed = Runs.firstSeed();
        // A chosen seed gets all tries, because checks of coverage can fail by chance in a sample.
        if (isSampled && Runs.hasFixedSeeds()) {
            int tries = attributes.tries().orElse(DEFAULT_TRIES);
            attributes.setTries(Runs.of(Math.max(1, tries / 10), tries));
            // With the same seed, the long run would repeat the sample.
            seed += Runs.of(1, 0);
        }
        if (attributes.seed().isEmpty()) {
            attributes.setSeed(Long.toString(seed));
        }
        long taken = Seeds.TAKEN.get();
        PropertyExecutionResult result = property.execute();
        // An example also comes here, but uses no seed of jqwik.
        if (context.targetMethod().isAnnotationPresent(Property.class)) {
            Seeds.TAKEN.set(taken + result.countTries());
        }
        return result;
    }
}
