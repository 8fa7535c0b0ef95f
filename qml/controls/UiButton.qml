// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A button: plain, primary (the view's one main act), danger, or ghost (no frame).
Button {
    id: button

    property string glyph
    property string hint
    // Why the user may not use the button. If set, it disables the button and replaces the hint.
    property string refusal
    // If set, the tooltip is to the left of this item instead of below the button.
    property Item hintBefore
    // From a click until the pointer leaves, so that the tooltip does not cover what has opened.
    property bool isHintDismissed: false
    property bool primary: false
    property bool danger: false
    property bool ghost: false
    readonly property color ink: {
        if (!button.enabled)
            return Theme.textMuted;
        if (button.primary)
            return Theme.textOnAccent;
        return button.danger ? Theme.bad : Theme.text;
    }

    // A click leaves the focus where it was, so the view's keys keep working.
    focusPolicy: Qt.TabFocus
    hoverEnabled: true
    implicitHeight: Theme.controlHeight
    leftPadding: button.text ? Theme.md : 7
    rightPadding: button.text ? Theme.md : 7
    topPadding: 0
    bottomPadding: 0
    opacity: button.enabled ? 1 : 0.55
    font.family: Theme.fontFamily
    font.pixelSize: Theme.body
    Accessible.role: Accessible.Button
    Accessible.name: button.text || button.hint
    Accessible.description: button.refusal || (button.text ? button.hint : "")
    onPressed: button.isHintDismissed = button.hovered
    onHoveredChanged: button.isHintDismissed = false
    Keys.onReturnPressed: button.clicked()
    Keys.onEnterPressed: button.clicked()

    contentItem: Row {
        spacing: 6

        Icon {
            anchors.verticalCenter: parent.verticalCenter
            visible: button.glyph !== ""
            name: button.glyph
            color: button.ink
        }
        UiText {
            anchors.verticalCenter: parent.verticalCenter
            visible: button.text !== ""
            text: button.text
            color: button.ink
            font.weight: button.primary ? Font.DemiBold : Font.Medium
            Accessible.ignored: true
        }
    }
    background: Rectangle {
        radius: Theme.radius
        color: {
            if (button.primary && button.enabled)
                return button.hovered || button.down ? Theme.accentHover : Theme.accent;
            if (button.down)
                return Theme.selectedIdle;
            if (button.hovered)
                return Theme.hover;
            return button.ghost ? "transparent" : Theme.raised;
        }
        border.width: button.ghost || (button.primary && button.enabled) ? 0 : 1
        border.color: Theme.lineStrong

        FocusRing {
            shown: button.visualFocus
        }
    }

    Binding {
        target: button
        property: "enabled"
        value: false
        when: button.refusal !== ""
    }
    HoverHandler { // unlike `hovered`, it works while the button is disabled
        id: refusalHover

        enabled: button.refusal !== ""
    }
    Loader {
        anchors.fill: parent
        active: button.refusal ? refusalHover.hovered
                               : button.hovered && !button.isHintDismissed && button.hint !== ""
        sourceComponent: UiToolTip {
            objectName: "buttonTip"
            x: button.hintBefore ? button.mapFromItem(button.hintBefore, 0, 0).x - width - Theme.xs
                                 : (button.width - width) / 2
            y: button.hintBefore ? (button.height - height) / 2 : button.height + Theme.xs
            visible: true
            text: button.refusal || button.hint
        }
    }
}
