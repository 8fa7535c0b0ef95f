// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/applet.h"

namespace qd::cli {

/// All of them, in the order of the help.
const QList<Applet> &applets();

Applet pairApplet();
Applet profileListApplet();
Applet profileUseApplet();
Applet profileRemoveApplet();
Applet clusterHealthApplet();
Applet clusterTokenApplet();
Applet nodeListApplet();
Applet nodeTopApplet();
Applet nodeRemoveApplet();
/// What is asked of the machines that run units: cordon, uncordon, drain, rebalance.
QList<Applet> nodeTaskApplets();
/// Certificates: list, revoke, rotate-ca.
QList<Applet> accessApplets();
Applet raftAlarmsApplet();
Applet raftStatusApplet();
Applet raftPromoteApplet();
QList<Applet> workerApplets();
Applet raftTransferApplet();
Applet raftRestartApplet();
/// The reboot lock: status, lock, unlock, set-max, reboot.
QList<Applet> locksmithApplets();
/// A node's own units: list-units, list-jobs, status, start ...
QList<Applet> systemctlApplets();
QList<Applet> systemctlAskApplets();
QList<Applet> systemctlWebApplets();
/// About the node itself: daemon-reload, get-default, reboot ...
QList<Applet> systemctlNodeApplets();
Applet systemctlCatApplet();
Applet systemctlEditApplet();
Applet systemctlSetApplet();
Applet systemdRunApplet();
Applet nodeShellApplet();
Applet topApplet();
Applet storeGetApplet();
Applet storeSetApplet();
Applet storeLsApplet();
Applet storeRmApplet();
Applet storeWatchApplet();
Applet storeHistoryApplet();
Applet storeExportApplet();
Applet storeImportApplet();
Applet storeStatsApplet();
Applet storeMigrateApplet();
QList<Applet> kvApplets();
Applet unitListApplet();
Applet unitSubmitApplet();
Applet unitEditApplet();
Applet unitRolloutApplet();
/// load, start, stop, unload: they differ in a word.
QList<Applet> unitVerbApplets();
Applet unitDestroyApplet();
Applet unitCatApplet();
Applet unitStatusApplet();
Applet journalApplet();
Applet logsApplet();
QList<Applet> helpApplets();
QList<Applet> completionApplets();
Applet eventsApplet();
Applet captureApplet();
Applet doctorApplet();
Applet auditApplet();
QList<Applet> containerApplets();
Applet containerRunApplet();
QList<Applet> traceApplets();
QList<Applet> imageApplets();
QList<Applet> networkApplets();
QList<Applet> kubeconfigApplets();
QList<Applet> podApplets();
QList<Applet> releaseApplets();
QList<Applet> rolloutApplets();
QList<Applet> updateApplets();
Applet updateStatusApplet();
QList<Applet> cloudConfigApplets();
/// fleetctl, as an applet of its own.
Applet fleetApplet();
Applet runApplet();
Applet replApplet();
/// What the script supervisor starts; not for people.
Applet scriptHostApplet();

} // namespace qd::cli
