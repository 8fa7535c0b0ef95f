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
    // Adds check boxes. `value` is then a comma-separated list, and the entry "" stands for none.
    property bool multiple: false
    readonly property var ticked: choice.value.split(",").filter(Boolean)

    signal chosen(string value)

    function choose(value: string): void {
        if (choice.setsValue)
            choice.value = value;
        choice.chosen(value);
    }
    function toggle(id: string): void {
        const others = choice.ticked.filter(each => each !== id);
        choice.choose(others.concat(choice.ticked.includes(id) ? [] : [id]).sort().join(","));
    }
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
        displayText: Format.oneLine(choice.choices[choice.index]?.name
                                    ?? (choice.multiple ? choice.ticked.join(", ") : ""))
        Accessible.name: choice.label + ": " + box.displayText
        onActivated: index => choice.choose(choice.choices[index].id)
        Keys.onRightPressed: event => {
            const id = choice.choices[box.highlightedIndex]?.id;
            event.accepted = choice.multiple && Boolean(id);
            if (event.accepted)
                choice.toggle(id);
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
            readonly property string key: choice.choices[item.index]?.id ?? ""

            width: box.popup.width - Theme.xs * 2
            height: Theme.rowHeight
            padding: 6
            leftPadding: choice.multiple ? 30 : 6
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

            UiButton {
                objectName: "tick." + item.key
                anchors.verticalCenter: parent.verticalCenter
                x: Theme.xs
                width: 20
                height: 20
                leftPadding: 2
                visible: choice.multiple && item.key !== ""
                focusPolicy: Qt.NoFocus
                primary: choice.ticked.includes(item.key)
                glyph: primary ? "check" : ""
                hint: qsTr("Add or remove %1 (Right)").arg(item.text)
                Accessible.role: Accessible.CheckBox
                Accessible.checked: primary
                onClicked: choice.toggle(item.key)
            }
        }
        popup: Popup {
            y: box.height + Theme.xs
            width: Math.max(box.width, choice.multiple ? 240 : 0)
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
