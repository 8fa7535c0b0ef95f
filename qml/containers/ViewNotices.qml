// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// What a cluster-wide view lacks, and why its actions are disabled for a viewer.
Column {
    id: notices

    required property ClusterViewModel model

    NoticeStrip {
        objectName: "viewWarnings"
        width: parent.width
        lines: notices.model.mergeByCause(notices.model.warnings)
    }
    NoticeStrip {
        width: parent.width
        tone: Tone.Neutral
        lines: notices.model.session.mayOperate || notices.model.session.readOnly
               ? [] : [qsTr("Your role is viewer. The disabled actions require the operator role.")]
    }
}
