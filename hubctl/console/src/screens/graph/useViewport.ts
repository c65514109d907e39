import { useState } from "preact/hooks";
import { useSize } from "../../data/useSize";
import type { Box } from "../../logic/routing";

const SCALE = { least: 0.05, legible: 0.45, fitted: 1.25, most: 2.5 };
const KEY_STEP = 80;
/** The room below a fitted drawing, for the legend and the zoom buttons. */
const FOOTER = 32;

/** Pans and zooms a drawing. Until the user moves it, it is fitted to its element, as far as it stays legible. */
export function useViewport(bounds: Box) {
  const [ref, size] = useSize();
  const [moved, setMoved] = useState<{ x: number; y: number; scale: number } | null>(null);
  const height = Math.max(0, size.height - FOOTER);
  const fitted = Math.min(size.width / bounds.width, height / bounds.height, SCALE.fitted);
  const centered = (scale: number) => ({
    x: Math.max(0, (size.width - bounds.width * scale) / 2),
    y: (height - bounds.height * scale) / 2,
    scale,
  });
  const view = moved ?? centered(Math.max(fitted, SCALE.legible));

  const fit = () => setMoved(fitted < SCALE.legible ? centered(fitted) : null);
  const pan = (x: number, y: number) =>
    setMoved((old) => {
      const from = old ?? view;
      return { ...from, x: from.x + x, y: from.y + y };
    });
  const zoom = (factor: number, x = size.width / 2, y = size.height / 2) => {
    const scale = Math.max(SCALE.least, Math.min(SCALE.most, view.scale * factor));
    setMoved({ x: x - ((x - view.x) * scale) / view.scale, y: y - ((y - view.y) * scale) / view.scale, scale });
  };
  /** Centers a box if it is out of sight, as after a move of the keyboard focus. */
  const reveal = (box: Box) => {
    const x = view.x + (box.x + box.width / 2) * view.scale;
    const y = view.y + (box.y + box.height / 2) * view.scale;
    if (x < 0 || y < 0 || x > size.width || y > size.height) pan(size.width / 2 - x, size.height / 2 - y);
  };

  const keys: Partial<Record<string, () => void>> = {
    ArrowLeft: () => pan(KEY_STEP, 0),
    ArrowRight: () => pan(-KEY_STEP, 0),
    ArrowUp: () => pan(0, KEY_STEP),
    ArrowDown: () => pan(0, -KEY_STEP),
    "+": () => zoom(1.3),
    "=": () => zoom(1.3),
    "-": () => zoom(1 / 1.3),
    "0": fit,
  };
  const handlers = {
    onPointerMove: (event: PointerEvent) => {
      if (event.buttons === 1) pan(event.movementX, event.movementY);
    },
    onWheel: (event: WheelEvent) => {
      event.preventDefault();
      const corner = ref.current?.getBoundingClientRect();
      if (corner) zoom(Math.exp(-event.deltaY / 500), event.clientX - corner.left, event.clientY - corner.top);
    },
    onKeyDown: (event: KeyboardEvent) => {
      const action = keys[event.key];
      if (!action || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      action();
    },
  };
  return { ref, transform: `translate(${view.x} ${view.y}) scale(${view.scale})`, handlers, zoom, fit, reveal };
}
