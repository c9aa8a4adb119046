package spring;

import jakarta.servlet.http.HttpSession;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Counts visits. Only the dependency sessnode-spring-session and application.properties name sessnode. */
@SpringBootApplication
@RestController
public class Visits {
    public static void main(String[] args) {
        SpringApplication.run(Visits.class, args);
    }

    @GetMapping("/visits")
    String visit(HttpSession session) {
        int visits = session.getAttribute("visits") instanceof Integer before ? before + 1 : 1;
        session.setAttribute("visits", visits);
        return "visit " + visits + "\n";
    }
}
