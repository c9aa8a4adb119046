package io.github.sessnode.tomcat;

import static io.github.sessnode.tomcat.Server.A;
import static io.github.sessnode.tomcat.Server.B;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.sessnode.Commit;
import jakarta.servlet.http.HttpSession;
import java.io.Serializable;
import java.text.DateFormat;
import java.text.SimpleDateFormat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A slow page shows an order, which changes the order's bytes, while other requests write. */
final class OutdatedChangesTest {
    private static final Warnings WARNINGS = new Warnings("outdated");
    private static final Site SITE = Site.of("outdated");

    private final Visitor visitor = SITE.visitor().set(A, "order", new Order());

    private static final class Order implements Serializable {
        private static final long serialVersionUID = 1;
        private final ArrayList<String> items = new ArrayList<>();
        private final DateFormat dates = new SimpleDateFormat("yyyy-MM-dd");

        String show() {
            return items + " after " + dates.format(new Date());
        }

        @Override
        public String toString() {
            return items.toString();
        }
    }

    @AfterAll
    static void stop() {
        SITE.close();
        WARNINGS.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pageDoesNotUndoASetAttribute(boolean hasServerSeenIt) {
        long before = SITE.manager(A).getOutdatedChangeCount();
        OpenRequest page = showOrder();
        visitor.change(B, OutdatedChangesTest::addBook);
        if (hasServerSeenIt) {
            visitor.get(A, "other");
        }
        finishWithWrite(page);
        assertOrder("[book]");
        assertEquals(before + 1, SITE.manager(A).getOutdatedChangeCount());
        assertEquals(1, WARNINGS.count("a change in place to attribute \"order\" was not stored"), WARNINGS::toString);
    }

    @Test
    void pageDoesNotUndoARemoval() {
        OpenRequest page = showOrder();
        visitor.change(B, session -> session.removeAttribute("order"));
        finishWithWrite(page);
        assertOrder("null");
    }

    @Test
    void pageThatHasFlushedDoesNotUndoAnEarlierWrite() {
        OpenRequest page = new OpenRequest(visitor, A);
        Order order = (Order) page.run((request, response) -> request.getSession().getAttribute("order"));
        visitor.change(B, OutdatedChangesTest::addBook);
        page.run((request, response) -> {
            request.getSession().setAttribute("flushed", "yes");
            response.flushBuffer();
            return order.show();
        });
        finishWithWrite(page);
        assertOrder("[book]");
    }

    @Test
    void pageThatMovesTheDeadlineDoesNotUndoAWrite() {
        var client = SITE.client();
        client.commit(Commit.update(visitor.storedId()).expiry(client.peek(visitor.storedId()).idleTimeout(), Duration.ofHours(1)));
        OpenRequest page = showOrder();
        client.commit(Commit.update(visitor.storedId()).remove("order"));
        finishWithWrite(page);
        assertOrder("null");
    }

    @Test
    void setAttributeWinsAfterAPageHasLeftTheSameObjectOut() {
        OpenRequest writer = new OpenRequest(visitor, A);
        Order order = (Order) writer.run((request, response) -> request.getSession().getAttribute("order"));
        OpenRequest page = showOrder();
        visitor.set(B, "order", "newer");
        writer.run(in(session -> {
            order.items.add("book");
            session.setAttribute("order", order);
        }));
        finishWithWrite(page);
        writer.finish();
        assertOrder("[book]");
    }

    @Test
    void changeInPlaceIsStoredAfterAWriteToAnotherAttribute() {
        OpenRequest page = showOrder();
        page.run(in(session -> ((Order) session.getAttribute("order")).items.add("tea")));
        visitor.set(B, "other", 1);
        finishWithWrite(page);
        assertOrder("[tea]");
    }

    private static void addBook(HttpSession session) {
        Order order = (Order) session.getAttribute("order");
        order.items.add("book");
        session.setAttribute("order", order);
    }

    private static Site.Action in(Consumer<HttpSession> step) {
        return (request, response) -> {
            step.accept(request.getSession());
            return null;
        };
    }

    private OpenRequest showOrder() {
        OpenRequest page = new OpenRequest(visitor, A);
        page.run(in(session -> ((Order) session.getAttribute("order")).show()));
        return page;
    }

    private void finishWithWrite(OpenRequest page) {
        page.run(in(session -> session.setAttribute("seen", "yes")));
        page.finish();
        assertEquals("yes", visitor.get(B, "seen"));
    }

    private void assertOrder(String want) {
        assertEquals(List.of(want, want), List.of(visitor.get(A, "order"), visitor.get(B, "order")));
    }
}
