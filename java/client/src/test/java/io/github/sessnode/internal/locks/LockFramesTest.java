package io.github.sessnode.internal.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.example.Edits;
import com.example.Waits;
import io.github.sessnode.testing.Await;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares what a stack tells about locks with the JVM's own list of them. */
final class LockFramesTest {
    private static final LockFrames FRAMES = new LockFrames(Waits.class.getClassLoader(), null, List::of);

    @ParameterizedTest
    @ValueSource(strings = {"beforeLock", "underLock", "afterLock", "beforeInnerLock", "underForeignLock", "inQueueUnderLock",
        "onCondition", "onConditionUnderOuterLock", "underMonitor", "inSynchronizedMethod", "onMonitor", "withOpenWriter", "asSubscriber"})
    void agreesWithTheJvm(String method) throws InterruptedException {
        Thread thread = new Thread(new FutureTask<>(() -> Waits.class.getMethod(method).invoke(new Waits())));
        thread.start();
        try {
            Await.until("the thread waits", () -> thread.getState() == Thread.State.WAITING);
            ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(new long[] {Locks.idOf(thread)}, true, true)[0];
            Evidence want = info.getLockedSynchronizers().length + info.getLockedMonitors().length > 0 ? Evidence.CERTAIN : Evidence.NONE;
            Place place = Place.of(thread);
            assertEquals(want, FRAMES.lockingAt(place));
            if (!method.equals("onMonitor")) {
                Place untold = new Place(place.frames(), false, Evidence.POSSIBLE, place.waitsOnCondition(), place.role());
                assertEquals(want, FRAMES.lockingAt(untold), "without the JVM's list of monitors, as for a virtual thread");
            }
        } finally {
            thread.interrupt();
            thread.join();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"throughFields", "throughAnInterface", "inALambdaInALoop", "inAnotherBranch", "onACopy", "onAListThatMayBeNew"})
    void writesAgreeWithWhatTheCodeHasDone(String method) throws InterruptedException {
        Edits.Order order = new Edits.Order();
        String before = order.toString();
        Thread thread = new Thread(new FutureTask<>(() -> Edits.class.getMethod(method, Edits.Order.class).invoke(new Edits(), order)));
        thread.start();
        try {
            Await.until("the thread waits", () -> thread.getState() == Thread.State.TIMED_WAITING);
            boolean hasChanged = !order.toString().equals(before);
            Activity activity = FRAMES.activityAt(Place.of(thread), Shape.of(order, order.parts()), null, false);
            assertTrue(activity.holdsBack(true, true));
            assertEquals(hasChanged, activity.holdsBack(false, false), "after the time in which a lock alone is enough");
        } finally {
            thread.interrupt();
            thread.join();
        }
    }

    @Test
    void writeLockIsSeenWithoutItsPair() throws InterruptedException {
        Lock lock = new ReentrantReadWriteLock().writeLock();
        assertFalse(Locks.isTaken(lock));
        Thread thread = new Thread(lock::lock);
        thread.start();
        thread.join();
        assertTrue(Locks.isTaken(lock));
    }

    @Test
    void jspWithoutAClassFileMayHoldALock() {
        var frame = new Place.Frame(new StackTraceElement("org.apache.jsp.cart_jsp", "_jspService", "cart_jsp.java", 1), "", true, false);
        assertEquals(Evidence.POSSIBLE, FRAMES.lockingAt(new Place(List.of(frame), false, Evidence.NONE, false, Role.SHARED)));
    }
}
