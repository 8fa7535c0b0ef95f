// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

class QQuickItem;

namespace qd::window {

/// Qt 6.8 hides a list's row from assistive technology if it was out of view at the last layout,
/// also after it has scrolled into view. This undoes that in all visible lists below `item`.
void exposeListRows(QQuickItem &item);

} // namespace qd::window
