package dev.keelraft.groups.host;

import dev.keelraft.multiraft.StateMachine;
import java.io.IOException;
import java.io.InputStream;

/** A {@link StateMachine} under the names of release 0.9.0. An exception of its {@code apply} ends the process. */
public interface Machine extends StateMachine {
    @Override
    Capture capture();

    @Override
    Staged stage(InputStream snapshot) throws IOException;

    /** See {@link StateMachine.Capture}. */
    interface Capture extends StateMachine.Capture {}

    /** See {@link StateMachine.Staged}. */
    interface Staged extends StateMachine.Staged {}
}
