/**
 * The attributes of one session as Java objects over their stored bytes: lazy, filtered and bounded deserialization, and change
 * detection. The Tomcat manager and the Spring Session repository share it. It does no I/O, and its only threads are those of
 * {@code Probe}.
 *
 * <p>A stored value is one Java serialization stream. A stored name is the application's name, escaped as {@code Names} describes.
 */
package io.github.sessnode.internal.attributes;
