// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// How often one thing was done to a store, how often it failed, and how often a second.
Item {
    id: figure

    required property var modelData
    readonly property string name: ({
            "get": qsTr("Reads"),
            "set": qsTr("Sets"),
            "create": qsTr("Creates"),
            "update": qsTr("Updates"),
            "delete": qsTr("Deletes"),
            "compareAndSwap": qsTr("Compare and swap"),
            "compareAndDelete": qsTr("Compare and delete"),
            "expire": qsTr("Expired")
        })[figure.modelData.name] ?? figure.modelData.name
    readonly property string rate: {
        const rate = figure.modelData.perSecond;
        return rate > 0 ? rate.toFixed(rate < 10 ? 1 : 0) + " /s" : "";
    }

    height: 40
    Accessible.role: Accessible.StaticText
    Accessible.name: qsTr("%1: %2, %3 failed").arg(figure.name)
                     .arg(Format.grouped(figure.modelData.success))
                     .arg(Format.grouped(figure.modelData.fail))
                     + (figure.rate === "" ? "" : ", " + figure.rate)

    NoteText {
        width: parent.width
        height: 18
        text: figure.name
        Accessible.ignored: true
    }
    UiText {
        id: number

        y: 18
        height: 22
        text: Format.grouped(figure.modelData.success)
        font.weight: Font.DemiBold
        Accessible.ignored: true
    }
    UiText {
        id: speed

        anchors.left: number.right
        anchors.leftMargin: Theme.sm
        y: 18
        height: 22
        text: figure.rate
        color: Theme.busy
        font.pixelSize: Theme.small
        Accessible.ignored: true
    }
    NoteText {
        anchors.left: speed.text === "" ? number.right : speed.right
        anchors.leftMargin: Theme.sm
        anchors.right: parent.right
        y: 18
        height: 22
        visible: Number(figure.modelData.fail) > 0
        text: qsTr("%1 failed").arg(Format.grouped(figure.modelData.fail))
        Accessible.ignored: true
    }
}
