// The reader's answers. A question is a section with buttons, and the next section reveals its answer.

/**
 * @typedef {object} Reply
 * @property {number} [picked] The index of the chosen option.
 * @property {boolean} [isClosed] Whether the answer was shown after the reader had chosen.
 * @property {boolean} [isSkipped] Whether the answer was shown before the reader had chosen. A reload forgets this, so
 *   that someone who has only paged through the talk can still get a score.
 */

/** @type {(answer: HTMLElement) => HTMLElement} */
const questionOf = (answer) => /** @type {HTMLElement} */ (answer.previousElementSibling);

/** @type {(question: HTMLElement) => string} A tab can open another lesson, or a corrected one, which has other replies. */
const storageKey = (question) => JSON.stringify([location.pathname, question.id, all(question, "h2, .options").map((part) => part.textContent)]);

/** @type {(question: HTMLElement) => Reply} */
function storedReply(question) {
  try {
    return JSON.parse(sessionStorage.getItem(storageKey(question)) ?? "{}");
  } catch {
    // The browser refuses storage, as it does if cookies are blocked.
    return {};
  }
}

/** @type {(reply: Reply) => string} Why the question takes no other choice. It is empty while the question is open. */
function reasonForClosing({ isClosed, isSkipped }) {
  if (isSkipped) return "You have seen the answer. Reload the page to reopen this question.";
  return isClosed ? "You have seen the answer, so your choice is final." : "";
}

/**
 * Marks the reader's choice in a question, and in its answer. The other options are disabled while the answer plays, and
 * once it has been seen.
 * @type {(question: HTMLElement, reply: Reply, isAnswerPlaying?: boolean) => void}
 */
function markReply(question, reply, isAnswerPlaying = false) {
  const { picked, isClosed } = reply;
  const reason = reasonForClosing(reply);
  all(question, ".options button").forEach((button, index) => {
    if (picked !== undefined) button.setAttribute("aria-pressed", String(index === picked));
    button.setAttribute("aria-disabled", String((Boolean(reason) || isAnswerPlaying) && index !== picked));
  });
  question.classList.toggle("is-closed", Boolean(reason));
  setText(all(question, ".closed")[0], reason);
  if (isClosed && picked !== undefined) question.nextElementSibling?.querySelectorAll(".options li")[picked].classList.add("picked");
}

/** The replies last as long as the tab, or until a reload if the browser refuses storage. */
class Answers {
  /** @type {Map<HTMLElement, Reply>} */
  #replies = new Map();

  constructor() {
    for (const question of all(document, "section.question")) {
      this.#replies.set(question, storedReply(question));
      markReply(question, this.#replyTo(question));
    }
  }

  /**
   * Chooses an option, unless the answer has been shown. Returns whether it was the reader's choice already.
   * @type {(question: HTMLElement, option: number) => boolean}
   */
  pick(question, option) {
    const { picked, isClosed, isSkipped } = this.#replyTo(question);
    if (picked === option) return true;
    if (!isClosed && !isSkipped && option < all(question, ".options button").length) this.#update(question, { picked: option });
    return false;
  }

  /** @type {(question: HTMLElement, state: {isAnswerPlaying: boolean}) => void} */
  showOptions(question, { isAnswerPlaying }) {
    markReply(question, this.#replyTo(question), isAnswerPlaying);
  }

  /**
   * Closes the question before an answer.
   * @type {(answer: HTMLElement) => void}
   */
  reveal(answer) {
    const question = questionOf(answer);
    this.#update(question, this.#replyTo(question).picked === undefined ? { isSkipped: true } : { isClosed: true });
  }

  /** @type {(section: HTMLElement) => boolean} Whether this is an answer that the reader has not seen yet. */
  isHiddenAnswer(section) {
    if (!section.classList.contains("answer")) return false;
    const { isClosed, isSkipped } = this.#replyTo(questionOf(section));
    return !isClosed && !isSkipped;
  }

  /**
   * Whether the reader has chosen an option of any of these questions.
   * @type {(questions: HTMLElement[]) => boolean}
   */
  hasChoice(questions) {
    return questions.some((question) => this.#replyTo(question).picked !== undefined);
  }

  /**
   * The score for some questions, if most of them were answered. Otherwise it is the reason for having no score.
   * @type {(questions: HTMLElement[]) => string}
   */
  score(questions) {
    /** @type {(some: HTMLElement[]) => boolean} */
    const areMost = (some) => 2 * some.length > questions.length;
    const chosen = questions.filter((question) => this.hasChoice([question]));
    const answered = chosen.filter((question) => this.#replyTo(question).isClosed);
    if (areMost(answered)) {
      const right = answered.filter((question) => question.nextElementSibling?.querySelector(".right.picked"));
      return `You predicted ${right.length} of ${answered.length} correctly.`;
    }
    if (areMost(chosen)) return "No score: a choice counts once you open its answer.";
    const needsReload = !areMost(questions.filter((question) => !this.#replyTo(question).isSkipped));
    if (needsReload) return "No score: reload the page to reopen the questions you skipped.";
    return "No score: it needs answers to more than half of the questions.";
  }

  /** @type {(question: HTMLElement) => Reply} */
  #replyTo(question) {
    return this.#replies.get(question) ?? {};
  }

  /** @type {(question: HTMLElement, change: Reply) => void} */
  #update(question, change) {
    const reply = { ...this.#replyTo(question), ...change };
    this.#replies.set(question, reply);
    markReply(question, reply);
    try {
      sessionStorage.setItem(storageKey(question), JSON.stringify({ picked: reply.picked, isClosed: reply.isClosed }));
    } catch {
      // The storage is refused or full, so the reply stays only in this page.
    }
  }
}
