/**
 * Name of the child that advances a sequence counter. One transaction creates and deletes it, so no client
 * ever sees it.
 */
export const counterStepName = "zoon-advances-the-sequence-counter";
