// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/automation.h"

namespace qd::automations {

/// The name in an automation's certificate is this and its own name. No user can take such a name.
inline constexpr QLatin1String kIdentityPrefix("automation:");

} // namespace qd::automations

/// Scripts that run in the cluster.
namespace qd::api {

/// Without `schedule`, `events` and `always`, it runs only on request.
struct AutomationDefinition {
    QString name;
    QString script; ///< one self-contained script, in the language of the script engine
    QString file;   ///< the script's name in errors
    QStringList arguments;
    QString schedule;   ///< a calendar event of systemd, in UTC unless it names a zone
    QStringList events; ///< kinds of events, such as "unit.failed", or groups, such as "unit"
    bool always = false;
    QString role = QStringLiteral("operator");
    QStringList allowNet;
    QStringList allowRead;
    QStringList allowWrite;
    QStringList secrets;    ///< Kubernetes Secrets, each "[NAMESPACE/]NAME"
    QString git;            ///< a repository that is cloned before each run
    QString gitRef;         ///< a branch or tag; empty: the default branch
    int timeoutSeconds = 0; ///< of one attempt; 0: an hour, or none with `always`
    int turnSeconds = 30;   ///< of computing without waiting
    int memoryMiB = 256;
    int retries = 0;      ///< further attempts after a failure
    bool replace = false; ///< an existing automation keeps its identity and its runs
    QD_FIELDS(
        name, script, file, arguments, schedule, events, always, role, allowNet, allowRead,
        allowWrite, secrets, git, gitRef, timeoutSeconds, turnSeconds, memoryMiB, retries, replace)
};

/// The process of a run proves with `token` that the run is its own.
struct AutomationLease {
    QString name;
    QString token;
    QD_FIELDS(name, token)
};

struct AutomationVerdict {
    bool stop = false; ///< the run was cancelled, or is no longer the current one
    QD_FIELDS(stop)
};

struct AutomationOutcome {
    QString name;
    QString token;
    QString state; ///< "succeeded", "failed", "interrupted" or "cancelled"
    QString message;
    QString output;
    QD_FIELDS(name, token, state, message, output)
};

inline constexpr Method<AutomationDefinition, Automation> kAutomationCreate{
    "automation.create", Access::Operator, "Run a script in the cluster."};
inline constexpr Method<NoParameters, Items<Automation>> kAutomationList{
    "automation.list", Access::Viewer, "List the automations."};
inline constexpr Method<Name, Items<AutomationRun>> kAutomationHistory{
    "automation.history", Access::Viewer, "List an automation's runs, oldest first."};
inline constexpr Method<Name, AutomationRun> kAutomationRun{
    "automation.run", Access::Operator, "Run an automation now."};
inline constexpr Method<Name, void> kAutomationPause{
    "automation.pause", Access::Operator, "Cancel an automation's runs, and ignore its triggers."};
inline constexpr Method<Name, void> kAutomationResume{
    "automation.resume", Access::Operator, "Resume a paused automation."};
inline constexpr Method<Name, void> kAutomationRemove{
    "automation.remove", Access::Operator, "Remove an automation, and revoke its certificate."};
inline constexpr Method<AutomationLease, AutomationVerdict> kAutomationRenew{
    "automation.renew", Access::Viewer, "Renew the lease of a run. Only its process can."};
inline constexpr Method<AutomationOutcome, void> kAutomationFinish{
    "automation.finish", Access::Viewer, "Report the end of a run. Only its process can."};

inline constexpr Collection<Automation> kAutomations{
    "automations", "name", "The scripts that run in the cluster."};
inline constexpr Collection<AutomationRun> kAutomationRuns{
    "automationRuns", "id", "The queued, current and recent runs of automations."};

} // namespace qd::api
