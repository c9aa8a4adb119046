package io.github.sessnode.spring;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Says why the application cannot start with its properties, and what to do. */
final class StartException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final String problem;
    private final String action;

    StartException(String problem, String action, Throwable cause) {
        super(problem + " " + action, cause);
        this.problem = problem;
        this.action = action;
    }

    StartException(String problem, String action) {
        this(problem, action, null);
    }

    /** Lets Boot print the two sentences in place of a stack trace. */
    static final class Analyzer extends AbstractFailureAnalyzer<StartException> {
        @Override
        protected FailureAnalysis analyze(Throwable root, StartException cause) {
            return new FailureAnalysis(cause.problem, cause.action, cause);
        }
    }
}
