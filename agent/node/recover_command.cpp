// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/recover_command.h"

#include "agent/cluster/membership/recovery.h"
#include "agent/cluster/membership/state_lock.h"
#include "agent/cluster/membership/survey.h"
#include "agent/network/mesh/state.h"
#include "agent/node/external_node.h"
#include "agent/node/reconnect/former_voters.h"
#include "agent/node/reconnect/search.h"
#include "agent/node/setup/run_task.h"
#include "agent/node/setup/worker_setup.h"
#include "shared/net/security/pki_folder.h"
#include "shared/os/process.h"

#include <QDateTime>
#include <cstdio>
#include <unistd.h>

namespace qd::recovery {
namespace {

constexpr int kSystemctlMs = 120'000;
constexpr qint64 kMaxConfirmationBytes = 64;

struct Options {
    node::Config config;
    bool isConfirmed = false;
    bool discardsNewer = false;
};

void print(const QString &text)
{
    printf("%s\n", qPrintable(text));
    fflush(stdout);
}

Result<QByteArray> systemctl(const QStringList &arguments)
{
    const QStringList command =
        QStringList{"systemctl"} + arguments + QStringList{"quarterdeckd.service"};
    QD_TRY_ASSIGN(finished, os::runBlocking({command, kSystemctlMs}));
    if (finished->exitCode != 0)
        return fail(
            code::io, QStringLiteral("`%1` failed: %2")
                          .arg(command.join(u' '), QString::fromUtf8(finished->errors).trimmed()));
    return finished->output.trimmed();
}

/// Whether quarterdeckd.service exists, and uses this state directory.
bool isRunByService(const node::NodePaths &paths)
{
    QStringList rest;
    const auto standard = node::loadConfig({}, QProcessEnvironment(), &rest);
    return standard && QFileInfo(standard->paths.state) == QFileInfo(paths.state) &&
           systemctl({"show", "--value", "--property=LoadState"}).value_or("") == "loaded";
}

QString adviceForWorker(const node::NodePaths &paths)
{
    return QStringLiteral(
               "a worker has no copy of the store; run this on a voter.\n"
               "If every voter is lost for good, continue here from a backup:\n"
               "    quarterdeckd restore TARGET --password-file FILE --start%2\n"
               "  - This node's volumes keep their current data. For replicated ones, and those "
               "that are\n"
               "    newer than the backup, see `qdctl volume survivors` afterwards.\n"
               "  - Applications, Secrets and the voters' volumes go back to the backup.\n"
               "  - Keep the old voters off, or reset them: they may run on as a second cluster.\n"
               "Without a backup, only the files in %1/kube/volumes are left; copy them before a "
               "reset.")
        .arg(paths.state, mesh::isOnMesh(paths.state) ? " --mesh on" : "");
}

Result<node::NodeIdentity> loadVoter(const node::Config &config)
{
    if (node::isWorkerFolder(config.paths))
        return fail(code::unsupported, adviceForWorker(config.paths));
    if (node::usesExternalEtcd(config))
        return fail(
            code::unsupported,
            "this node's store is an external etcd; recover that, and the agents follow it");
    QD_TRY_ASSIGN(identity, node::loadIdentity(config.paths));
    if (identity->removed)
        return fail(
            code::denied, "this node was removed from its cluster, which has gone on without it. A "
                          "join command adds it again, with its volumes");
    if (!identity->diverged.isEmpty())
        return fail(code::denied, "this node was stopped: " + identity->diverged);
    return identity;
}

Result<reconnect::Query>
queryForMembers(const node::NodePaths &paths, const node::NodeIdentity &identity)
{
    QD_TRY_ASSIGN(log, node::readLogSummary(paths));
    QD_TRY_ASSIGN(credentials, security::PkiFolder(paths.pki()).node());
    reconnect::Query query{paths, identity.clusterName, identity.self.address, *credentials, {}};
    for (const node::MemberInfo &each : node::membersOf(log->membership))
        query.wanted.append({each.machineId, each.name, each.address, each.controlPort, {}});
    return query;
}

/// A voter that has moved, or has left the mesh's tunnel to this node, must not pass for dead.
Result<Survey> findAndSurvey(const node::NodePaths &paths, const node::NodeIdentity &identity)
{
    QD_TRY_ASSIGN(query, queryForMembers(paths, identity));
    QD_TRY_ASSIGN(sightings, node::runTask(reconnect::findVoters(*query)));
    QMap<QString, QString> found;
    for (const reconnect::Sighting &each : *sightings)
        found.insert(each.machineId, each.address);
    return node::runTask(surveyMembers(paths, identity, found));
}

/// Whether this node's log has every write that was ever acknowledged.
bool hasCompleteLog(const Survey &survey)
{
    return !mayHaveLostWrites(survey) && newestSurvivor(survey).id == survey.self.id;
}

void printMembers(const Survey &survey)
{
    print("Members:");
    for (const MemberReport &member : QList{survey.self} + survey.others) {
        const QString state = member.survives() ? QStringLiteral("log ends at index %1, term %2")
                                                      .arg(member.lastIndex)
                                                      .arg(member.lastTerm)
                                                : QString("no response: " + member.failure);
        const QString place = member.id == survey.self.id ? "this node" : member.address;
        print(QStringLiteral("  %1 (%2): %3").arg(member.name, place, state));
    }
}

Result<void> checkSurvey(const Survey &survey, const Options &options)
{
    QD_TRY(requireLostQuorum(survey));
    const MemberReport newest = newestSurvivor(survey);
    if (newest.id != survey.self.id && !options.discardsNewer)
        return fail(
            code::conflict,
            newest.name +
                " has the newest data; run `quarterdeckd recover` there, or add --discard-newer");
    return {};
}

void printConsequences(const Survey &survey)
{
    const MemberReport newest = newestSurvivor(survey);
    print(QStringLiteral("\nThe quorum is lost. Of the survivors, %1 has the newest data.")
              .arg(newest.name));
    print(QStringLiteral("Recovery makes %1 the only voter:").arg(survey.self.name));
    if (newest.id != survey.self.id)
        print(QStringLiteral("  - The newer entries of %1 are discarded.").arg(newest.name));
    if (mayHaveLostWrites(survey))
        print("  - Acknowledged writes that only the lost voters had are lost.");
    else if (newest.id == survey.self.id)
        print("  - No acknowledged write is lost: each one needed a survivor.");
    print(
        hasCompleteLog(survey)
            ? "  - A replicated volume continues if a remaining node has a current copy. With an\n"
              "    outdated one, it waits for `qdctl volume accept-loss`."
            : "  - A replicated volume that has lost a node may wait for `qdctl volume "
              "accept-loss`.");
    print("  - Other volumes of the removed voters are unavailable until those join again. If a\n"
          "    disk is lost, so is what was written to it since the last backup.\n"
          "  - Writes in this node's log that were never acknowledged take effect.\n"
          "  - All other voters are removed. They stop their workloads, and must join again.\n"
          "If the others are only cut off from this node, do not continue: they would go on as a\n"
          "second cluster, and lose its data when the network returns.");
}

Result<void> confirm()
{
    if (isatty(STDIN_FILENO) == 0)
        return fail(code::cancelled, "nothing was changed; add --yes to recover");
    print("\nType \"yes\" to recover:");
    char line[kMaxConfirmationBytes] = "";
    if (!fgets(line, sizeof line, stdin) || QByteArray(line).trimmed() != "yes")
        return fail(code::cancelled, "cancelled; nothing was changed");
    return {};
}

/// The members are checked again, because some may have returned while the prompt was waiting.
Result<void> rewriteState(const Options &options)
{
    const node::NodePaths &paths = options.config.paths;
    QD_TRY_ASSIGN(lock, node::StateLock::take(paths));
    QD_TRY_ASSIGN(identity, loadVoter(options.config));
    QD_TRY_ASSIGN(survey, findAndSurvey(paths, *identity));
    QD_TRY(checkSurvey(*survey, options));
    const QString copy = paths.state + "/before-recovery-" +
                         QDateTime::currentDateTimeUtc().toString("yyyyMMdd-HHmmss");
    if (const auto copied = node::copyMemberState(paths, copy); !copied)
        return fail(
            copied.error().during("nothing was changed, because the old state cannot be copied"));
    print(
        QStringLiteral("\nCopied the old state to %1. It has the cluster's keys; delete it later.")
            .arg(copy));
    QD_TRY(queryForMembers(paths, *identity).and_then(reconnect::saveFormerVoters));
    return node::makeOnlyMember(paths, *identity, hasCompleteLog(*survey));
}

void printNextSteps(bool isRunning)
{
    print(
        isRunning ? "This node is now the only voter, and its agent is running."
                  : "This node is now the only voter. Start its agent.");
    print("\nCheck `qdctl volume list`. Workers reconnect by themselves. A former voter stops when "
          "it\n"
          "reaches this node. To add it again with its volumes, run there the command that this "
          "prints:\n"
          "    quarterdeckd token --print-join-command\n"
          "If a lost voter's disk may be in other hands, run `qdctl access rotate-ca`.");
}

Result<void> recover(const Options &options)
{
    const node::NodePaths &paths = options.config.paths;
    QD_TRY_ASSIGN(identity, loadVoter(options.config));
    QD_TRY_ASSIGN(survey, findAndSurvey(paths, *identity));
    printMembers(*survey);
    QD_TRY(checkSurvey(*survey, options));
    printConsequences(*survey);
    const bool hasService = isRunByService(paths);
    if (!hasService)
        QD_TRY(node::StateLock::take(paths));
    if (!options.isConfirmed)
        QD_TRY(confirm());
    if (hasService)
        QD_TRY(systemctl({"stop"}));
    const auto rewritten = rewriteState(options);
    const auto started = hasService ? systemctl({"start"}) : QByteArray(); // also after a failure
    if (!rewritten && !started)
        print(started.error().text());
    QD_TRY(rewritten);
    printNextSteps(hasService && started);
    QD_TRY(started);
    return {};
}

} // namespace

int recoverCommand(const QStringList &words)
{
    const auto exitWith = [](int status, const QString &message) {
        fprintf(stderr, "quarterdeckd: %s\n", qPrintable(message));
        return status;
    };
    QStringList flags = words;
    const bool isConfirmed = flags.removeAll(QStringLiteral("--yes")) > 0;
    const bool discardsNewer = flags.removeAll(QStringLiteral("--discard-newer")) > 0;
    QStringList rest;
    const auto config = node::loadConfig(flags, QProcessEnvironment::systemEnvironment(), &rest);
    if (!config)
        return exitWith(2, config.error().text());
    if (!rest.isEmpty())
        return exitWith(2, "usage: quarterdeckd recover [--yes] [--discard-newer] [--state DIR]");
    const auto recovered = recover({*config, isConfirmed, discardsNewer});
    return recovered ? 0 : exitWith(1, recovered.error().text());
}

} // namespace qd::recovery
