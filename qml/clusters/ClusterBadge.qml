// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// Names the visible cluster, in its color, where acting on the wrong one would do harm.
Rectangle {
    id: badge

    readonly property ConsoleSession session: Clusters.current
    readonly property string name: badge.session.profile
    readonly property color tint: Theme.clusterColor(badge.session.colorIndex)

    visible: badge.name !== ""
    implicitWidth: label.width + Theme.sm * 2
    implicitHeight: 22
    radius: Theme.radiusSmall
    color: Qt.alpha(badge.tint, 0.12)
    border.color: badge.tint

    UiText {
        id: label

        anchors.centerIn: parent
        width: Math.min(implicitWidth, 360)
        text: qsTr("Cluster: %1").arg(badge.name)
        maximumLineCount: 1
        font.pixelSize: Theme.small
        font.weight: Font.DemiBold
    }
}
