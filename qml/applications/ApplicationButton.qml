// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The button of an action on the current application.
UiButton {
    required property ApplicationAction offer

    objectName: "applications." + offer.objectName
    visible: offer.applies
    text: offer.text
    refusal: offer.refusal
    onClicked: offer.triggered([])
}
