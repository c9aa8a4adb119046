package io.github.sessnode;

/** How many copies of a commit exist when it returns. */
public enum Durability {
    /** The primary and all backups have it. This is the default. */
    ALL,
    /** The primary and one backup have it. */
    ONE,
    /** The primary has it; it is lost if the primary fails at once. */
    NONE,
    /** The disks of the primary and of all backups have it. */
    DISK
}
