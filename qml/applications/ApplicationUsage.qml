// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck.Models

// The usage of services, across their deployments.
UsageHistoryModel {
    id: usage

    required property var services

    kind: "workload"
    name: usage.services.map(one => one.namespace + "/" + one.name).sort().join(",")
}
