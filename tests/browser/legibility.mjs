// Whether a reader can read a page's text. It looks at the layout, and knows nothing about what the page should say.

/**
 * Runs inside the page, so it uses nothing from this module. Returns the number of texts below `selector`, and their faults.
 * @type {(selector: string) => {texts: number, faults: string[]}}
 */
export function inspectText(selector) {
  const CONTRAST_MIN = 4.5;
  const PIXELS_MIN = 12;
  const PICTURE_PIXELS_MIN = 11;

  const ancestors = (element) => (element ? [element, ...ancestors(element.parentElement)] : []);
  const channels = (colour) => colour.match(/[\d.]+/g).map(Number);
  const luminance = (colour) => {
    const [red, green, blue] = channels(colour).map((value) => value / 255).map((value) => (value <= 0.03928 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4));
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
  };
  const contrast = (...colours) => {
    const [dark, light] = colours.map(luminance).sort((a, b) => a - b);
    return (light + 0.05) / (dark + 0.05);
  };
  const boxesOf = (node, start, end) => {
    const range = document.createRange();
    range.setStart(node, start);
    range.setEnd(node, end);
    return [...range.getClientRects()].filter(({ width }) => width > 0);
  };
  // A line's box is taller than its letters, so its top and bottom quarters may stick out.
  const fitsAcross = (box, outer) => box.left >= outer.left - 1 && box.right <= outer.right + 1;
  const fitsDown = (box, outer) => box.top + box.height / 4 >= outer.top && box.bottom - box.height / 4 <= outer.bottom;
  const fits = (box, outer) => fitsAcross(box, outer) && fitsDown(box, outer);

  const isPainted = (element) => (channels(getComputedStyle(element).backgroundColor)[3] ?? 1) === 1;
  const isForScreenReaders = (element) => getComputedStyle(element).clipPath === 'inset(50%)';
  const clips = (element, box) => {
    const { overflowX, overflowY } = getComputedStyle(element);
    const outer = element.getBoundingClientRect();
    return (overflowX === 'hidden' && !fitsAcross(box, outer)) || (overflowY === 'hidden' && !fitsDown(box, outer));
  };

  const faultOfText = (node) => {
    const style = getComputedStyle(node.parentElement);
    const chain = ancestors(node.parentElement);
    const ground = chain.find(isPainted);
    // The background of the root or the body covers the whole window.
    const isWindow = [document.documentElement, document.body].includes(ground);
    const fitsGround = getComputedStyle(ground).overflowY === 'auto' ? fitsAcross : fits;
    const isOnGround = (box) => isWindow || fitsGround(box, ground.getBoundingClientRect());
    const isBroken = ({ 0: word, index }) => new Set(boxesOf(node, index, index + word.length).map(({ top }) => Math.round(top))).size > 1;
    const boxes = [...node.data.matchAll(/\S+/g)].flatMap(({ 0: word, index }) => boxesOf(node, index, index + word.length));

    if (boxes.length === 0) return 'has no size';
    if (parseFloat(style.fontSize) < PIXELS_MIN) return `has ${style.fontSize}`;
    if (!boxes.every(isOnGround)) return 'leaves its background';
    if (contrast(style.color, getComputedStyle(ground).backgroundColor) < CONTRAST_MIN) return 'lacks contrast';
    if (boxes.some((box) => !fitsAcross(box, { left: 0, right: innerWidth }) || chain.some((one) => clips(one, box)))) return 'is clipped';
    // An address or an ID may be longer than a line.
    return [...node.data.matchAll(/(?<!\S)[a-z]{2,14}(?=[.,]?(?!\S))/gi)].some(isBroken) && 'has a broken word';
  };

  const faultOfLabel = (label) => {
    const picture = label.ownerSVGElement;
    const { a, d } = picture.getScreenCTM();
    const { x, y, width, height } = label.getBBox();
    const middle = new DOMPoint(x + width / 2, y + height / 2);
    const fill = [...picture.querySelectorAll('.g, .k')].findLast((shape) => shape.isPointInFill(middle));
    const ground = fill ? getComputedStyle(fill).color : getComputedStyle(ancestors(picture).find(isPainted)).backgroundColor;
    // A single symbol is centred in its cell, and the blank sides of its box may stick out.
    const whole = label.getBoundingClientRect();
    const margin = label.classList.contains('m') ? whole.width / 4 : 0;
    const box = new DOMRect(whole.x + margin, whole.y, whole.width - 2 * margin, whole.height);

    if (width === 0) return 'has no size';
    if (Number(picture.getAttribute('font-size')) * Math.max(a, d) < PICTURE_PIXELS_MIN) return 'is too small';
    if (contrast(getComputedStyle(label).color, ground) < CONTRAST_MIN) return 'lacks contrast';
    if (!fits(box, picture.getBoundingClientRect()) || !fitsAcross(box, { left: 0, right: innerWidth })) return 'is clipped';
    return label.hasAttribute('textLength') && width > label.textLength.baseVal.value + 4 && 'is wider than its cells';
  };

  const isShown = (element) => element.checkVisibility({ visibilityProperty: true }) && !ancestors(element).some(isForScreenReaders);
  const root = document.querySelector(selector);
  const texts = [root, ...root.querySelectorAll('*')].filter(isShown).flatMap((element) => [...element.childNodes])
    .filter((node) => node instanceof Text && node.data.trim());
  const faults = texts.flatMap((node) => {
    const fault = node.parentElement instanceof SVGElement ? faultOfLabel(node.parentElement) : faultOfText(node);
    return fault ? [`"${node.data.trim()}" ${fault}`] : [];
  });
  if (document.documentElement.scrollWidth > innerWidth) faults.push('the page scrolls sideways');
  return { texts: texts.length, faults };
}
