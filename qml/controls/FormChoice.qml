// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck

// A drop-down list with its label above it. choices: {id, name}
Column {
    id: choice

    required property string label
    required property var choices
    // The id of the chosen entry. While no entry has this id, none is chosen.
    property string value: choice.initial
    property string initial: choice.choices[0]?.id ?? ""
    readonly property int index: choice.choices.findIndex(entry => entry.id === choice.value)
    // False: a choice only emits chosen(), and the owner sets `value`.
    property bool setsValue: true
    property bool showsLabel: true

    signal chosen(string value)

    function reset(): void {
        choice.value = Qt.binding(() => choice.initial);
    }

    spacing: Theme.xs

    FormLabel {
        visible: choice.showsLabel
        text: choice.label
    }
    ComboBox {
        id: box

        width: parent.width
        height: Theme.controlHeight
        model: choice.choices.length
        currentIndex: choice.index
        displayText: Format.oneLine(choice.choices[choice.index]?.name ?? "")
        Accessible.name: choice.label + ": " + box.displayText
        onActivated: index => {
            const id = choice.choices[index].id;
            if (choice.setsValue)
                choice.value = id;
            choice.chosen(id);
        }

        contentItem: UiText {
            leftPadding: Theme.sm + 2
            text: box.displayText
            Accessible.ignored: true
        }
        indicator: Icon {
            x: box.width - width - Theme.sm
            y: (box.height - height) / 2
            name: "down"
            size: 13
        }
        background: Rectangle {
            radius: Theme.radius
            color: Theme.raised
            border.width: box.activeFocus ? 2 : 1
            border.color: box.activeFocus ? Theme.focus : Theme.lineStrong
        }
        delegate: ItemDelegate {
            id: item

            required property int index

            width: box.width - Theme.xs * 2
            height: Theme.rowHeight
            padding: 6
            text: Format.oneLine(choice.choices[item.index]?.name ?? "")
            highlighted: box.highlightedIndex === item.index

            contentItem: UiText {
                text: item.text
                font.weight: item.index === choice.index ? Font.DemiBold : Font.Normal
                Accessible.ignored: true
            }
            background: Rectangle {
                radius: Theme.radiusSmall
                color: item.highlighted ? Theme.selected : "transparent"
            }
        }
        popup: Popup {
            y: box.height + Theme.xs
            width: box.width
            padding: Theme.xs
            margins: Theme.sm

            contentItem: ListView {
                implicitHeight: Math.min(8, count) * Theme.rowHeight
                clip: true
                model: box.delegateModel
                currentIndex: box.highlightedIndex
                highlightMoveDuration: 0

                ScrollBar.vertical: UiScrollBar {}
            }
            background: Rectangle {
                radius: Theme.radius
                color: Theme.raised
                border.color: Theme.lineStrong
            }
        }
    }
}
