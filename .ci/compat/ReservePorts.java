import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;

/**
 * Keeps tests away from the ports of the stored members, until its input ends. {@code FreePorts} leaves out a block of
 * 100 ports if another process has the UDP port with the first number.
 */
class ReservePorts {
    public static void main(String[] args) throws IOException {
        InetAddress local = InetAddress.getLoopbackAddress();
        try (var first = new DatagramSocket(27_700, local);
                var second = new DatagramSocket(27_800, local)) {
            System.in.readAllBytes();
        }
    }
}
