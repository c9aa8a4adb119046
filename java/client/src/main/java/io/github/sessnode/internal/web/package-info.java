/** The rules that the Tomcat manager and the Spring Session repository share, other than those for attribute values. */
package io.github.sessnode.internal.web;
