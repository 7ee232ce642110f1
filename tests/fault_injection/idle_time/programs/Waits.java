// Like waits.py.
import java.net.*;
import java.nio.channels.Selector;
import java.util.concurrent.*;
import java.util.concurrent.locks.LockSupport;

public class Waits {
    static final int WAIT = 1000 * 1000;

    interface Wait {
        void run() throws Exception;
    }

    static void measure(String name, Wait wait) throws Exception {
        long monotonic = System.nanoTime(), wall = System.currentTimeMillis();
        try {
            wait.run();
        } catch (SocketTimeoutException expected) {
        }
        double seconds = (System.nanoTime() - monotonic) / 1e9;
        System.out.println(name + " " + seconds + " " + (System.currentTimeMillis() - wall) / 1e3);
    }

    public static void main(String[] arguments) throws Exception {
        ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        server.setSoTimeout(WAIT);
        Object monitor = new Object();
        measure("sleep", () -> Thread.sleep(WAIT));
        measure("monitor", () -> { synchronized (monitor) { monitor.wait(WAIT); } });
        measure("queue", () -> new LinkedBlockingQueue<>().poll(WAIT, TimeUnit.MILLISECONDS));
        measure("park_until", () -> LockSupport.parkUntil(System.currentTimeMillis() + WAIT));
        measure("selector", () -> Selector.open().select(WAIT));
        measure("accept", server::accept);
    }
}
