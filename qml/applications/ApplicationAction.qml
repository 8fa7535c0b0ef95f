// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// An action on one application.
RowAction {
    // Whether it makes sense for the current application.
    property bool applies: true
    // Why the user may not do it, if so.
    property string refusal

    bulk: false
    permitted: refusal === ""
    enabled: applies && permitted
}
