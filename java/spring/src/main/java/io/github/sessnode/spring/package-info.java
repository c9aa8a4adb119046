/**
 * Keeps the HTTP sessions of a Spring Boot application in a sessnode cluster. {@link SessnodeAutoConfiguration} sets up
 * {@link SessnodeSessionRepository} from the properties {@code sessnode.*}. One build serves Boot 3 and 4, on the servlet stack.
 */
package io.github.sessnode.spring;
