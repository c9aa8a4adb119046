/** Finds out whether a thread is inside a critical section of the application. This package is not part of the API. */
package io.github.sessnode.internal.locks;
