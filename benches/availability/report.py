"""Outcomes as text: a line for each run, and Markdown tables with cells such as `0.12 (3/3)`."""

from statistics import median


def summary(outcome):
    parts = []
    if outcome.pause is not None:
        parts.append(f"pause {outcome.pause:.2f} s")
    if outcome.latency is not None:
        parts.append(f"median write {outcome.latency:.3f} s")

    verdict = "NOT MEASURED" if outcome.is_setup_error else "FAILED"
    parts.append(f"{verdict}: {outcome.problem}" if outcome.problem else "passed")
    return ", ".join(parts)


def tables(results, systems):
    """`results` are pairs of a trial and its outcome, in the order of the rows."""
    text = "Longest pause in seconds, as the median of the runs (passed/runs):\n\n"
    text += _table(results, systems, _pause_cell)

    timed = [(trial, outcome) for trial, outcome in results if outcome.latency is not None]
    if timed:
        text += "\n\nMedian write beside the slow or distant member, in seconds:\n\n"
        text += _table(timed, systems, _latency_cell)
    return text


def _table(results, systems, cell):
    rows = {}
    for trial, outcome in results:
        row = rows.setdefault((trial.case, trial.failure), {})
        row.setdefault(trial.system, []).append(outcome)

    lines = [["case", "failure", *systems], ["---"] * (2 + len(systems))]
    for (case, failure), row in rows.items():
        cells = [cell(row[system]) if system in row else "n/a" for system in systems]
        lines.append([f"`{case}`", failure or "none", *cells])
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def _pause_cell(outcomes):
    pauses = [outcome.pause for outcome in outcomes if outcome.pause is not None]
    figure = f"{median(pauses):.2f} " if pauses else ""

    passed = sum(not outcome.problem for outcome in outcomes)
    errors = sum(outcome.is_setup_error for outcome in outcomes)
    remark = f", {errors} not measured" if errors else ""
    return f"{figure}({passed}/{len(outcomes)}{remark})"


def _latency_cell(outcomes):
    return f"{median(outcome.latency for outcome in outcomes):.3f}"
