// One line above the page: work that takes a while, or what went wrong.
import {byId, setText} from './dom.js';

export function hideNotice() { byId('notice').hidden = true; }

// With `onCancel` the work goes on until the person ends it.
export function showNotice(text, {isWrong = false, onCancel} = {}) {
  const notice = byId('notice');
  notice.hidden = false;
  notice.classList.toggle('wrong', isWrong);
  setText(notice.firstChild, text);
  setText(notice.lastChild, onCancel ? 'Cancel' : 'Close');
  notice.lastChild.onclick = () => {
    hideNotice();
    onCancel?.();
  };
}
