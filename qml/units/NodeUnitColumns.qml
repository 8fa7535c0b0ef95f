// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck.Models

// The columns of a node's units, view by view. `from`: the table's width from which on there is
// room for the column.
QtObject {
    id: columns

    readonly property var list: [
        columns.state, columns.name,
        columns.quiet(qsTr("Substate"), NodeUnitsModel.SubState, 96, 480),
        columns.quiet(qsTr("File state"), NodeUnitsModel.File, 92, 560),
        columns.plain(qsTr("Job"), NodeUnitsModel.Job, 76, 820),
        columns.quiet(qsTr("Next"), NodeUnitsModel.Next, 124, 960),
        columns.quiet(qsTr("Since"), NodeUnitsModel.Since, 124, 720),
        columns.quiet(qsTr("Description"), NodeUnitsModel.Description, 0, 860)
    ]
    readonly property var timers: [
        columns.state, columns.name,
        columns.plain(qsTr("Next"), NodeUnitsModel.Next, 124, 0),
        columns.plain(qsTr("Activates"), NodeUnitsModel.Starts, 0, 560),
        columns.quiet(qsTr("Description"), NodeUnitsModel.Description, 0, 860)
    ]
    readonly property var sockets: [
        columns.state, columns.name,
        columns.plain(qsTr("Listen"), NodeUnitsModel.Listens, 0, 0),
        columns.plain(qsTr("Activates"), NodeUnitsModel.Starts, 0, 620),
        columns.quiet(qsTr("Accepted"), NodeUnitsModel.Accepted, 110, 520)
    ]
    readonly property var mounts: [
        columns.state,
        columns.plain(qsTr("Mount point"), NodeUnitsModel.Where, 0, 0),
        columns.plain(qsTr("Source"), NodeUnitsModel.What, 0, 480),
        columns.quiet(qsTr("Type"), NodeUnitsModel.FileSystem, 84, 560),
        columns.number(qsTr("Size"), NodeUnitsModel.Size, 92, 620),
        columns.number(qsTr("Used"), NodeUnitsModel.Used, 72, 0)
    ]
    readonly property var state: ({
            "title": qsTr("State"),
            "column": NodeUnitsModel.State,
            "width": 124,
            "kind": "state"
        })
    readonly property var name: columns.plain(qsTr("Unit"), NodeUnitsModel.Name, 0, 0)

    function plain(title: string, column: int, width: int, from: int): var {
        return {
            "title": title,
            "column": column,
            "width": width,
            "from": from,
            "kind": "text"
        };
    }
    function quiet(title: string, column: int, width: int, from: int): var {
        return Object.assign(columns.plain(title, column, width, from), {
                                 "quiet": true
                             });
    }
    function number(title: string, column: int, width: int, from: int): var {
        return Object.assign(columns.plain(title, column, width, from), {
                                 "kind": "number"
                             });
    }
    function of(view: string): var {
        return columns[view] ?? columns.list;
    }
}
