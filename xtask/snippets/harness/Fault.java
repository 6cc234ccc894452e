package harness;

/**
 * What goes wrong in a run.
 *
 * @param failsProcess whether the fourth record to be processed fails, on every attempt
 * @param failingSend the number of the send that the broker rejects, counted from 1, or 0 for none
 */
record Fault(boolean failsProcess, int failingSend) {
    static final Fault NONE = new Fault(false, 0);
    static final Fault PROCESS = new Fault(true, 0);

    @Override
    public String toString() {
        return failsProcess ? "a failing process()" : failingSend > 0 ? "send " + failingSend + " failing" : "no fault";
    }
}
