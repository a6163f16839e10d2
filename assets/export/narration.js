// What a lesson page says while it plays. Its conclusion keeps its room but is invisible, so that nothing moves at the end.

/**
 * Shows the page's setup sentence, then that of its stop, and then the caption, once an effect may have made that false.
 * @type {(section: HTMLElement, state: {isUnfinished: boolean, hasReachedStop: boolean, captionAfterStop: string}) => void}
 */
function showNarration(section, { isUnfinished, hasReachedStop, captionAfterStop }) {
  const fromStop = captionAfterStop ? ".cue.after-stop" : ".cue.stop";
  const shown = isUnfinished ? section.querySelector(hasReachedStop ? fromStop : ".cue.setup") : null;
  for (const cue of all(section, ".cue.after-stop")) setText(cue, captionAfterStop);
  section.classList.toggle("unfinished", isUnfinished);
  section.classList.toggle("cued", shown !== null);
  for (const cue of all(section, ".cue")) cue.classList.toggle("current", cue === shown);
}

/**
 * Covers the outcome of each run of a summary that has not ended yet.
 * @type {(section: HTMLElement, step: Step) => void}
 */
function showSummaryStep(section, { cells = [], caption }) {
  /** @type {(name: string, textContent: string) => HTMLElement} */
  const part = (name, textContent) => Object.assign(document.createElement(name), { textContent });
  all(section, ".totals")[0].textContent = caption;
  all(section, ".outcomes tbody td").forEach((cell, index) => {
    cell.querySelector(".so-far")?.remove();
    const progress = cells[index];
    if (!progress) return;
    const cover = Object.assign(document.createElement("div"), { className: `so-far ${progress.tone}`, ariaLive: "off" });
    cover.append(part("b", `${progress.count} `), part("span", `${progress.noun} `), part("small", progress.status));
    cell.prepend(cover);
  });
}

