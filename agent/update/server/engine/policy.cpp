// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/policy.h"

#include "agent/update/disk/version.h"
#include "agent/update/server/engine/catalog.h"
#include "agent/update/server/engine/error_codes.h"

#include <QRegularExpression>
#include <QTimeZone>

namespace qd::update::server {
namespace {

QString printable(const QString &text, qsizetype maxLength)
{
    static const QRegularExpression control(R"(\p{C})");
    // The round trip replaces a surrogate that the cut has split.
    return QString::fromUtf8(text.left(maxLength).toUtf8()).replace(control, " ");
}

template <class List>
auto *grantOf(List &grants, const QString &machineId)
{
    return findBy(grants, &Grant::machineId, machineId);
}

std::optional<Grant> takeGrant(QList<Grant> &grants, const QString &machineId)
{
    const Grant *found = grantOf(std::as_const(grants), machineId);
    return found ? std::optional(grants.takeAt(found - grants.constData())) : std::nullopt;
}

/// A machine that checks is not downloading, and must not time out while it is held back.
void releaseUnstaged(Ledger &ledger, const QString &machineId)
{
    const Grant *grant = grantOf(std::as_const(ledger.grants), machineId);
    if (grant && grant->status != status::installed)
        takeGrant(ledger.grants, machineId);
}

QString namesOf(const QList<Grant> &grants)
{
    constexpr qsizetype maxNames = 3;
    QStringList names;
    for (qsizetype i = 0; i < std::min(grants.size(), maxNames); ++i)
        names.append(grants[i].name);
    const qsizetype more = grants.size() - names.size();
    return names.join(", ") + (more > 0 ? QStringLiteral(" and %1 more").arg(more) : QString());
}

QString timeText(qint64 ms)
{
    return QDateTime::fromMSecsSinceEpoch(ms, Qt::UTC).toString("yyyy-MM-dd HH:mm:ss 'UTC'");
}

bool isOfficeTime(const QString &zone, qint64 nowMs)
{
    const QDateTime local = QDateTime::fromMSecsSinceEpoch(
        nowMs, zone.isEmpty() ? QTimeZone::utc() : QTimeZone(zone.toUtf8()));
    return local.isValid() && local.date().dayOfWeek() <= Qt::Friday && local.time().hour() >= 9 &&
           local.time().hour() < 17;
}

/// Stores a failure, whose status, message and time are set, and halts the rollout if it must.
void recordFailure(const RolloutPolicy &policy, Ledger &ledger, const Grant &failure)
{
    forgetMachine(ledger, failure.machineId);
    ledger.failures.append(failure);
    if (ledger.failures.size() > kMaxFailures)
        ledger.failures.removeFirst();
    if (failure.isAcknowledged || !ledger.haltReason.isEmpty())
        return;
    const auto count = std::ranges::count(ledger.failures, false, &Grant::isAcknowledged);
    const QString what = failure.name +
                         (failure.status == status::rolledBack ? " rolled back" : " failed") +
                         (failure.message.isEmpty() ? QString() : ": " + failure.message);
    if (failure.isCanary)
        ledger.haltReason = "the canary " + what;
    else if (policy.maxFailures > 0 && count >= policy.maxFailures)
        ledger.haltReason =
            count == 1 ? what : QString::number(count) + " machines failed; most recently " + what;
}

/// The message of our own client, without the part that the status already says.
QString rollbackCause(QString message)
{
    static const QRegularExpression preamble(R"(\AVersion \S+ was rolled back:? ?)");
    return message.remove(preamble);
}

/// The failure that the request reports or implies, without the machine's details.
std::optional<Grant>
reportedFailure(const Ledger &ledger, const omaha::Request &request, bool isCrau)
{
    for (const omaha::Event &event : request.events) {
        if (event.result == omaha::kResultDeferred)
            return std::nullopt;
        if (event.type != omaha::kEventUpdateComplete || event.result != omaha::kResultError)
            continue;
        if (event.errorCode != omaha::kErrorRolledBack &&
            event.errorCode != omaha::kLegacyErrorRolledBack)
            return Grant{
                .status = status::failed,
                .message =
                    event.message.isEmpty() ? describeEngineError(event.errorCode) : event.message};
        if (event.previousVersion.isEmpty() || event.previousVersion == ledger.version)
            return Grant{.status = status::rolledBack, .message = rollbackCause(event.message)};
    }
    const Grant *grant = grantOf(ledger.grants, request.machineId);
    if (!grant || request.version == ledger.version)
        return std::nullopt;
    const bool isInstalled = grant->status == status::installed;
    if (request.skippedVersions.contains(ledger.version)) // its report was lost
        return Grant{
            .status = isInstalled ? status::rolledBack : status::failed,
            .message = "it skips this version"};
    // Older versions of update_engine do not report a fallback.
    if (isCrau && isInstalled && request.bootId != grant->bootId)
        return Grant{.status = status::rolledBack, .message = "it booted " + request.version};
    return std::nullopt;
}

void applyFailure(
    const RolloutPolicy &policy, Ledger &ledger, const Inquiry &inquiry, Grant failure,
    qint64 nowMs)
{
    const QString &id = inquiry.request.machineId;
    const Grant *grant = grantOf(ledger.grants, id);
    const Grant *earlier = grantOf(ledger.failures, id);
    // Without a grant, only a member's first report of a rollback from this version is recorded.
    const bool isLateRollback =
        failure.status == status::rolledBack && inquiry.origin == Origin::Member &&
        inquiry.request.skippedVersions.contains(ledger.version) && ledger.startedMs != 0 &&
        !(earlier && earlier->status == status::rolledBack);
    if (!grant && !isLateRollback)
        return;
    failure.machineId = id;
    failure.name = inquiry.name;
    failure.timeMs = nowMs;
    failure.isCanary = grant && grant->isCanary;
    failure.isAcknowledged = !grant && (!earlier || earlier->isAcknowledged);
    recordFailure(policy, ledger, failure);
}

void applyProgress(
    const GroupRecord &group, Ledger &ledger, const omaha::Request &request, qint64 nowMs)
{
    const QString &id = request.machineId;
    if (request.version != ledger.version && !needsUpdate(group, request.version))
        return forgetMachine(ledger, id);
    if (request.version == ledger.version) {
        const bool hadGrant = takeGrant(ledger.grants, id).has_value();
        const bool hadFailed = takeGrant(ledger.failures, id).has_value();
        ledger.succeeded += hadGrant || hadFailed;
        return;
    }
    for (const omaha::Event &event : request.events) {
        Grant *grant = grantOf(ledger.grants, id);
        if (grant && event.result == omaha::kResultDeferred)
            takeGrant(ledger.grants, id);
        const bool isInstalled = event.type == omaha::kEventUpdateComplete;
        const bool isDownload = event.type == omaha::kEventDownloadStarted ||
                                event.type == omaha::kEventDownloadFinished;
        if (!grant || event.result != omaha::kResultSuccess || !(isInstalled || isDownload))
            continue;
        const QString &next = isInstalled ? status::installed : status::downloading;
        // A repeated report costs a write only when the timeout needs it.
        const bool isDue =
            isDownload && nowMs - grant->timeMs > group.policy.timeoutSeconds * 250LL;
        if (grant->status != next || isDue) {
            grant->status = next;
            grant->timeMs = nowMs;
            grant->bootId = request.bootId;
        }
    }
}

/// Why the machine gets no offer, whatever the quotas are; empty: it may get one.
QString
obstacle(const GroupRecord &group, const ReleaseRecord *release, const omaha::Request &request)
{
    const QString &target = group.targetVersion;
    if (target.isEmpty())
        return "The channel " + group.channel + " has no release";
    if (!needsUpdate(group, request.version))
        return QStringLiteral("The group's version %1 is not newer than %2; to downgrade, pin the "
                              "group and allow it")
            .arg(target, request.version);
    if (!release)
        return QStringLiteral("Version %1 has no file for the board %2").arg(target, request.board);
    if (request.skippedVersions.contains(target))
        return "This machine skips version " + target + ", which failed or was rolled back";
    if (release->copies.isEmpty())
        return "No node has the file of version " + target + "; publish it again";
    return {};
}

/// Gives the machine a grant, or confirms the one that it has. Returns the reason if it may not.
QString admit(const GroupRecord &group, Ledger &ledger, const Inquiry &inquiry, qint64 nowMs)
{
    const QString &id = inquiry.request.machineId;
    if (grantOf(std::as_const(ledger.grants), id) && !group.isPaused && ledger.haltReason.isEmpty())
        return {};
    releaseUnstaged(ledger, id);
    if (QString reason = blocker(group, ledger, nowMs); !reason.isEmpty())
        return reason;
    const Grant *failure = grantOf(std::as_const(ledger.failures), id);
    if (failure && !mayRetry(*failure, nowMs))
        return "The last attempt failed; the next can start at " +
               timeText(failure->timeMs + kRetryDelayMs);
    const bool isCanary = ledger.succeeded < group.policy.canary;
    ledger.grants.append(
        {id, inquiry.name, status::granted, nowMs, isCanary, inquiry.request.bootId});
    if (ledger.startedMs == 0)
        ledger.startedMs = nowMs;
    // Some are kept without a quota, in case one is set during the rollout.
    const qsizetype kept = std::max(group.policy.maxPerPeriod, 50);
    ledger.startsMs.insert(std::ranges::upper_bound(std::as_const(ledger.startsMs), nowMs), nowMs);
    ledger.startsMs.remove(0, std::max<qsizetype>(0, ledger.startsMs.size() - kept));
    return {};
}

QList<omaha::ExtraFile> extraFilesOf(const Catalog &catalog, const ReleaseRecord &release)
{
    QList<omaha::ExtraFile> files;
    for (const ReleaseRecord &each : catalog.releases) {
        const QString name = extraFileName(each.board);
        if (each.version == release.version && !name.isEmpty() &&
            each.board == release.board + kExtraFileSeparator + name)
            files.append(
                {name, each.sizeBytes, QByteArray::fromHex(each.sha256.toLatin1()),
                 QByteArray::fromHex(each.sha1.toLatin1())});
    }
    return files;
}

QString ledgerFailure(const QString &group, const Ledger &ledger)
{
    if (const Grant *grant = findBy(ledger.failures, &Grant::status, status::rolledBack))
        return QStringLiteral("%1 in the group %2 rolled back").arg(grant->name, group);
    if (!ledger.haltReason.isEmpty() && ledger.haltReason != kCancelledReason)
        return QStringLiteral("it halted in the group %1: %2").arg(group, ledger.haltReason);
    const auto counts = [](const Grant &failure) { return !failure.isAcknowledged; };
    const auto failure = std::ranges::find_if(ledger.failures, counts);
    if (ledger.haltReason == kCancelledReason && failure != ledger.failures.end())
        return QStringLiteral("%1 in the group %2 failed").arg(failure->name, group);
    return {};
}

} // namespace

Result<Inquiry> makeInquiry(omaha::Request request, Origin origin, const QString &name)
{
    constexpr qsizetype maxIdLength = 64;
    if (request.machineId.isEmpty())
        request.machineId = request.bootId;
    if (request.board.isEmpty())
        request.board = kDefaultCrauBoard;
    const QString &id = request.machineId;
    if (id.isEmpty() || printable(id, maxIdLength) != id)
        return fail(code::badInput, "Invalid machineid; expected 1 to 64 printable characters");
    if (!isToken(request.version) || !isToken(request.board))
        return fail(code::badInput, "Invalid version or board");
    request.track = printable(request.track, kMaxGroupNameLength + 1);
    request.bootId = printable(request.bootId, maxIdLength);
    QStringList &skipped = request.skippedVersions;
    skipped.removeIf([](const QString &version) { return !isToken(version); });
    skipped.remove(0, std::max<qsizetype>(0, skipped.size() - kMaxSkippedVersions));
    for (omaha::Event &event : request.events)
        event.message = printable(event.message, kMaxReportLength);
    const QString alias = printable(request.machineAlias, maxIdLength).trimmed();
    const bool showsAlias = origin == Origin::External && !alias.isEmpty();
    return Inquiry{std::move(request), origin, showsAlias ? alias + " (" + name + ')' : name};
}

Ledger currentLedger(const GroupRecord &group, const Ledger &stored)
{
    if (stored.rollout >= group.rollout)
        return stored;
    return {.rollout = group.rollout, .version = group.targetVersion, .startsMs = stored.startsMs};
}

bool needsUpdate(const GroupRecord &group, const QString &version)
{
    const QString &target = group.targetVersion;
    return !target.isEmpty() && target != version &&
           (group.allowDowngrade || isNewer(target, version));
}

QString blocker(const GroupRecord &group, const Ledger &ledger, qint64 nowMs)
{
    const RolloutPolicy &policy = group.policy;
    const qsizetype inFlight = ledger.grants.size();
    if (ledger.haltReason == kCancelledReason)
        return "The rollout was cancelled";
    if (!ledger.haltReason.isEmpty())
        return "The rollout is halted: " + ledger.haltReason;
    if (group.isPaused)
        return "The rollout is paused";
    if (policy.officeHours && !isOfficeTime(policy.timeZone, nowMs))
        return QStringLiteral("Waiting for office hours (Monday to Friday, 09:00 to 17:00 %1)")
            .arg(policy.timeZone.isEmpty() ? "UTC" : policy.timeZone);
    if (ledger.succeeded < policy.canary && inFlight >= policy.canary - ledger.succeeded)
        return QStringLiteral("Waiting for the %1 %2 to finish")
            .arg(inFlight == 1 ? "canary" : "canaries", namesOf(ledger.grants));
    const int maxParallel = policy.maxParallel > 0 ? policy.maxParallel : kMaxInFlight;
    if (inFlight >= maxParallel)
        return QStringLiteral("Waiting for %1 to finish (at most %2 at a time)")
            .arg(namesOf(ledger.grants), QString::number(maxParallel));
    if (policy.maxPerPeriod <= 0 || ledger.startsMs.size() < policy.maxPerPeriod)
        return {};
    const qint64 freeAtMs = ledger.startsMs[ledger.startsMs.size() - policy.maxPerPeriod] +
                            policy.periodSeconds * 1000LL;
    if (nowMs >= freeAtMs)
        return {};
    return QStringLiteral("Waiting until %1 (at most %2 per %3 s)")
        .arg(timeText(freeAtMs))
        .arg(policy.maxPerPeriod)
        .arg(policy.periodSeconds);
}

bool mayRetry(const Grant &failure, qint64 nowMs)
{
    return failure.isAcknowledged || nowMs - failure.timeMs >= kRetryDelayMs;
}

omaha::Response refusal(const omaha::Request &request, const QString &reason)
{
    if (!request.hasUpdateCheck)
        return {.appId = request.appId};
    return {.appId = request.appId, .checkStatus = "noupdate", .reason = reason};
}

omaha::Response decide(
    const Catalog &catalog, const GroupRecord &group, Ledger &ledger, const Inquiry &inquiry,
    qint64 nowMs)
{
    const omaha::Request &request = inquiry.request;
    const ReleaseRecord *release = findRelease(catalog, request.board, group.targetVersion);
    const bool isCrau = release && release->format == kCrauFormat;
    if (const auto failure = reportedFailure(ledger, request, isCrau))
        applyFailure(group.policy, ledger, inquiry, *failure, nowMs);
    else
        applyProgress(group, ledger, request, nowMs);
    expireGrants(group, ledger, nowMs);
    if (!request.hasUpdateCheck || request.version == group.targetVersion)
        return refusal(request, {});
    if (const QString reason = obstacle(group, release, request); !release || !reason.isEmpty()) {
        releaseUnstaged(ledger, request.machineId);
        omaha::Response response = refusal(request, reason);
        QStringList boards;
        for (const ReleaseRecord &each : catalog.releases) {
            if (each.version == group.targetVersion)
                boards.append(each.board);
        }
        response.isFault = !isForOtherNodes(request.board, boards) &&
                           !group.targetVersion.isEmpty() && needsUpdate(group, request.version) &&
                           (!release || release->copies.isEmpty());
        return response;
    }
    omaha::Response response = refusal(request, admit(group, ledger, inquiry, nowMs));
    if (!response.reason.isEmpty()) {
        response.heldVersion = release->version;
        return response;
    }
    response.checkStatus = "ok";
    response.update = omaha::Update{
        release->version,
        {release->board + '/' + release->version + '/'},
        kPackageName,
        release->sizeBytes,
        QByteArray::fromHex(release->sha256.toLatin1()),
        QByteArray::fromHex(release->sha1.toLatin1()),
        !isNewer(release->version, request.version),
        extraFilesOf(catalog, *release)};
    return response;
}

void expireGrants(const GroupRecord &group, Ledger &ledger, qint64 nowMs)
{
    const QList<Grant> grants = ledger.grants;
    for (const Grant &grant : grants) {
        // A staged update may wait for a maintenance window or an operator for any time.
        if (grant.status == status::installed ||
            nowMs - grant.timeMs < group.policy.timeoutSeconds * 1000LL)
            continue;
        Grant failure = grant;
        failure.status = status::failed;
        failure.message = QStringLiteral("no progress for %1 s").arg(group.policy.timeoutSeconds);
        failure.timeMs = nowMs;
        recordFailure(group.policy, ledger, failure);
    }
}

void forgetMachine(Ledger &ledger, const QString &machineId)
{
    takeGrant(ledger.grants, machineId);
    takeGrant(ledger.failures, machineId);
}

void resumeRollout(Ledger &ledger)
{
    ledger.haltReason.clear();
    for (Grant &failure : ledger.failures)
        failure.isAcknowledged = true;
}

void cancelRollout(Ledger &ledger)
{
    ledger.haltReason = kCancelledReason;
}

QString versionFailure(const State &state, const QString &version)
{
    if (version.isEmpty())
        return {};
    for (const Origin origin : {Origin::Member, Origin::External}) {
        const QMap<QString, Ledger> &ledgers = state.of(origin).ledgers;
        for (auto it = ledgers.begin(); it != ledgers.end(); ++it) {
            QString failure = it->version == version ? ledgerFailure(it.key(), *it) : QString();
            if (!failure.isEmpty())
                return failure;
        }
    }
    // A member remembers its rollback after its group's next rollout has replaced the ledger.
    for (const Instance &instance : state.members.instances) {
        if (instance.skippedVersions.contains(version))
            return instance.name + " rolled it back or discarded it";
    }
    return {};
}

QList<ClusterEvent>
eventsBetween(const Ledger &before, const Ledger &after, const QString &group, Origin origin)
{
    using Severity = ClusterEvent::Severity;
    QList<ClusterEvent> events;
    const QString rollout =
        QStringLiteral("The rollout of %1 to %2the group %3")
            .arg(after.version, origin == Origin::Member ? "" : "external machines of ", group);
    const auto add = [&](Severity severity, const char *kind, const QString &message) {
        events.append({.severity = severity, .kind = kind, .subject = group, .message = message});
    };
    if (before.startedMs == 0 && after.startedMs != 0)
        add(Severity::Info, "rollout.started", rollout + " has started");
    if (before.haltReason.isEmpty() && !after.haltReason.isEmpty() &&
        after.haltReason != kCancelledReason)
        add(Severity::Error, "rollout.halted", rollout + " is halted: " + after.haltReason);
    // Both of a group's ledgers are cancelled together, which is one event.
    if (before.haltReason != kCancelledReason && after.haltReason == kCancelledReason &&
        origin == Origin::Member)
        add(Severity::Info, "rollout.cancelled", rollout + " was cancelled");
    if (!before.isComplete && after.isComplete)
        add(Severity::Info, "rollout.complete", rollout + " is complete");
    return events;
}

} // namespace qd::update::server
