// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/health/incident_writer.h"

#include "shared/base/string_utils.h"
#include "shared/protocol/health/planned_work.h"
#include "shared/protocol/health/wording.h"

#include <QMap>
#include <QRegularExpression>

namespace qd::health {
namespace {

constexpr qsizetype kMaxApplications = 50;
constexpr qsizetype kMaxRestoreChoices = 3;
/// Moving volumes that hold less would not help a full disk.
constexpr qint64 kNotableBytes = 100 << 20;

class IncidentWriter {
public:
    IncidentWriter(const ProblemGroup &group, const IncidentFacts &facts)
        : m_group(group)
        , m_facts(facts)
        , m_first(group.problems.first())
        , m_incident{
              .id = group.id,
              .rule = m_first.rule,
              .kind = m_first.kind,
              .object = m_first.object,
              .node = m_first.node,
              .summary = plainWords(m_first.summary),
              .cause = plainWords(m_first.cause),
              .since = onsetOf(m_first, facts),
              .count = m_first.count}
    {
    }

    Incident write()
    {
        for (const HealthProblem &problem : m_group.problems) {
            m_incident.problems.append(problem.id);
            m_incident.severity =
                std::max(m_incident.severity, Incident::Severity(problem.severity));
            affect(affectedApplication(problem, m_facts));
            m_incident.sites += m_facts.outages.value(problem.id);
        }
        m_incident.sites.sort();
        m_incident.sites.removeDuplicates();
        m_incident.sites = m_incident.sites.mid(0, kMaxApplications);
        m_incident.state = stateOfFailure();
        if (m_first.object != u"*")
            describe();
        if (m_incident.choices.isEmpty())
            m_incident.remedy = m_first.remedy;
        for (const VolumeFacts &volume : m_facts.volumes) {
            if (volume.name == m_first.object && volume.name.startsWith(u"pvc-")) {
                m_incident.summary.replace(volume.name, volume.claim);
                m_incident.remedy.replace(volume.name, volume.claim);
            }
        }
        m_incident.cause.truncate(2 * kMaxTextLength);
        m_incident.applications.sort();
        return m_incident;
    }

private:
    /// Returns English, and records the template for translatedIncident().
    QString tr(const char *phrase)
    {
        if (!m_incident.phrases.contains(QLatin1String(phrase)))
            m_incident.phrases.append(phrase);
        return phrase;
    }

    void offer(const IncidentChoice &choice) { m_incident.choices.append(choice); }

    void affect(const QString &application)
    {
        QStringList &all = m_incident.applications;
        if (!application.isEmpty() && all.size() < kMaxApplications && !all.contains(application))
            all.append(application);
    }

    /// Rounded up, because it measures a loss.
    QString spanText(qint64 seconds)
    {
        const qint64 minutes = (seconds + 59) / 60;
        if (minutes <= 1)
            return tr("1 minute");
        if (minutes < 120)
            return tr("%1 minutes").arg(minutes);
        const qint64 hours = (minutes + 59) / 60;
        return hours < 72 ? tr("%1 hours").arg(hours) : tr("%1 days").arg((hours + 23) / 24);
    }

    QString stateOfFailure() const
    {
        const bool isDown = std::ranges::any_of(m_group.problems, [this](const auto &each) {
            return m_facts.outages.contains(each.id) || isNodeDown(each) ||
                   hasRule(each, {"cluster.quorum", "unit.failed", "unit.crashLoop"});
        });
        if (isDown)
            return QStringLiteral("Down");
        // It does not say how the earlier revision runs.
        if (std::ranges::all_of(m_group.problems, [](const auto &each) {
                return each.rule == u"deployment.failed";
            }))
            return {};
        return m_incident.severity == Incident::Severity::Unknown ? "Unknown" : "Degraded";
    }

    /// Before its deadline, nothing is offered that could lose data.
    void describeWork()
    {
        const PlannedWork work = m_facts.covered.value(m_first.id);
        m_incident.state = work.kind == PlannedWork::Kind::Deployment ? "Deploying" : "Maintenance";
        m_incident.summary = headlineOf(work).arg(shortName(work.subject));
        m_incident.cause = work.reason;
        m_incident.until = work.until;
        if (work.since.isValid())
            m_incident.since = work.since;
        offer({"wait", tr("Wait"), tr("It ends by itself. Nothing is lost.")});
    }

    QString headlineOf(const PlannedWork &work)
    {
        using enum PlannedWork::Kind;
        if (work.kind == Start || (work.hasEnded && work.kind != Drain))
            return tr("%1 is starting");
        if (work.kind == Reboot)
            return work.stopsAgent ? tr("%1 is rebooting") : tr("%1 is being drained for a reboot");
        return work.kind == Upgrade      ? tr("%1 is being upgraded")
               : work.kind == Drain      ? tr("%1 is being drained")
               : work.kind == Deployment ? tr("%1 is being deployed")
               : work.kind == Restore    ? tr("%1 is being restored")
                                         : tr("%1 is being moved");
    }

    void describe()
    {
        switch (m_group.cause) {
        case Cause::Planned:
            return describeWork();
        case Cause::NoQuorum:
            return describeQuorum();
        case Cause::NodeDown:
            return describeOutage();
        case Cause::NodeStarting:
            return describeStart();
        case Cause::FullDisk:
            return describeDisk();
        case Cause::Application:
            return describeApplication();
        case Cause::Other:
            break;
        }
        if (hasRule(m_first, {"volume.full", "volume.usage"}))
            describeVolume();
        else if (m_first.rule == u"tls.failed")
            describeDomain();
        else if (m_first.rule == u"backup.failed")
            describeBackup();
        else if (hasRule(m_first, {"unit.failed", "unit.crashLoop"}))
            describeUnit();
    }

    void describeQuorum()
    {
        QStringList voters;
        for (const HealthProblem &problem : m_group.problems) {
            if (!isNodeDown(problem))
                continue;
            voters.append(problem.name);
            for (const VolumeFacts &volume : m_facts.volumes)
                affect(volume.node == problem.node ? volume.application : QString());
        }
        if (voters.isEmpty()) // an election, or an external etcd
            return;
        voters.sort();
        m_incident.summary =
            tr("The cluster has no quorum: it cannot reach %1").arg(shortList(voters));
        offer(
            {"wait", tr("Bring them back"),
             tr("Start %1, or repair the network. Nothing is lost.").arg(shortList(voters))});
        offer(
            {"recover",
             tr("Restore quorum"),
             tr("Only if they are turned off for good: if they still run elsewhere, this splits "
                "the cluster. Loses the changes and volumes that only they have."),
             "quarterdeckd recover",
             "member",
             {},
             true});
    }

    void describeOutage()
    {
        const QString &node = m_first.name;
        QMap<QString, QList<VolumeFacts>> stranded; // by application, or else by claim
        for (const VolumeFacts &volume : m_facts.volumes) {
            if (volume.node == m_first.node && volume.isOnlyCopy) {
                stranded[volume.application.isEmpty() ? volume.claim : volume.application] +=
                    volume;
                affect(volume.application);
            }
        }
        offer(
            {"wait", tr("Bring it back"),
             tr("Check the power and the network of %1, or wait for it. Nothing is lost.")
                 .arg(node)});
        QStringList unsaved;
        for (const auto &[owner, volumes] : stranded.asKeyValueRange()) {
            // Restoring the whole application is right only if one backup has all of its volumes,
            // and none is still written to.
            const QDateTime saved = volumes.first().backedUp;
            if (saved.isValid() &&
                std::ranges::count(volumes, saved, &VolumeFacts::backedUp) ==
                    std::ranges::count(m_facts.volumes, owner, &VolumeFacts::application)) {
                offerRestore("application", owner, saved);
                continue;
            }
            for (const VolumeFacts &volume : std::as_const(volumes)) {
                if (volume.backedUp.isValid())
                    offerRestore("volume", volume.claim, volume.backedUp);
                else
                    unsaved.append(volume.claim);
            }
        }
        if (std::ranges::any_of(m_group.problems, [](const HealthProblem &each) {
                return each.rule == u"volume.down" && each.cause.contains(u"accept-loss");
            }))
            offer(
                {"acceptLoss",
                 tr("Use outdated copy"),
                 tr("It lacks the latest writes. Turn off the node with the current copy first. If "
                    "that returns, its copy is fenced."),
                 "qdctl volume accept-loss VOLUME",
                 "volume",
                 {},
                 true});
        if (!stranded.isEmpty())
            m_incident.summary = tr("%1 is down and has the only copy of the data of %2")
                                     .arg(node, shortList(stranded.keys()));
        // Even without a known volume, it may have data.
        const QString effect =
            unsaved.isEmpty()
                ? tr("If it is gone for good. Gives up %1 and all data on it, so restore its "
                     "volumes first.")
                      .arg(node)
                : tr("Loses the data of %1 for good: there is no backup.").arg(shortList(unsaved));
        offer(
            {"replace", tr("Replace node"), effect, "qdctl node replace " + node + " MACHINE",
             "provision", "replace", true});
    }

    void offerRestore(const QString &kind, const QString &name, const QDateTime &saved)
    {
        if (m_incident.choices.size() > kMaxRestoreChoices)
            return;
        const bool isClaim = kind == u"volume";
        offer(
            {"restore", tr("Restore %1").arg(shortName(name)),
             tr("Turn %1 off first. Loses the changes since the last backup, taken %2 before it "
                "went down.")
                 .arg(m_first.name, spanText(saved.secsTo(m_incident.since))),
             (isClaim ? "qdctl volume restore " : "qdctl app restore ") + name, kind,
             isClaim ? name : name + "/restore", true});
    }

    void describeStart()
    {
        const QString node = m_group.id.section(u'/', 1);
        m_incident.summary =
            tr("%1 is starting").arg(m_facts.nodeNames.value(node, m_first.nodeName));
        m_incident.cause.clear();
        offer({"wait", tr("Wait"), tr("Its workloads start by themselves. Nothing is lost.")});
    }

    /// Returns the bytes that they held when last measured, if that is known.
    std::optional<qint64> affectVolumesOf(const QString &node)
    {
        bool isKnown = !m_facts.volumes.isEmpty();
        qint64 bytes = 0;
        for (const VolumeFacts &volume : m_facts.volumes) {
            if (volume.node != node && volume.replicaNode != node)
                continue;
            affect(volume.node == node ? volume.application : QString());
            isKnown &= volume.usedBytes >= 0 && !volume.isReplicated; // a copy takes its full size
            bytes += volume.usedBytes;
        }
        return isKnown ? std::optional(bytes) : std::nullopt;
    }

    void describeDisk()
    {
        const QString &node = m_first.nodeName;
        m_incident.summary = m_incident.severity == Incident::Severity::Error
                                 ? tr("The disk of %1 is full").arg(node)
                                 : tr("%1 is low on disk space").arg(node);
        QStringList causes;
        for (const HealthProblem &problem : m_group.problems) {
            if (hasRule(problem, {"cluster.alarm", "disk.space", "trash.threatened"}))
                causes.append(problem.cause);
            else if (problem.rule == u"node.pressure")
                causes.append(tr("%1 accepts no new pods").arg(node));
        }
        const std::optional<qint64> held = affectVolumesOf(m_first.node);
        if (held)
            causes.append(tr("Its volumes held %1 when last measured").arg(formatSize(*held)));
        m_incident.cause = joinFacts(causes);
        if (held.value_or(kNotableBytes) >= kNotableBytes)
            offer(
                {"volumes", tr("Manage volumes"),
                 tr("Find the largest volume, and move it if there is another node. Nothing is "
                    "lost."),
                 "qdctl volume list", "volume"});
        offer(
            {"prune", tr("Remove images"), tr("Unused images have to be pulled or imported again."),
             "qdctl image prune", "image"});
        offer(
            {"shell",
             tr("Open shell"),
             tr("Find large files with df and du, or enlarge the disk. Loses what you "
                "delete."),
             {},
             "shell",
             {},
             true});
        offer(
            {"trash",
             tr("Open the trash"),
             tr("Emptying it loses deleted applications and volumes for good."),
             "qdctl trash list",
             "trash",
             {},
             true});
    }

    void describeApplication()
    {
        using Fault = Evidence::Fault;
        const Evidence evidence = m_facts.evidence.value(m_first.id);
        const QString key = affectedApplication(m_first, m_facts);
        const QString name = shortName(key);
        m_incident.cause = applicationCauses();
        QString correction = tr("Correct it, and deploy it again. Its data is kept.");
        if (m_first.rule == u"deployment.failed") {
            m_incident.summary = tr("The last deployment of %1 has failed").arg(name);
        } else if (evidence.fault == Fault::Image) {
            m_incident.summary = tr("%1 cannot pull the image %2").arg(name, evidence.detail);
            correction =
                tr("Correct the image's name, its tag or the registry's login. Its data is kept.");
        } else if (evidence.fault == Fault::Memory) {
            m_incident.summary =
                evidence.detail.isEmpty()
                    ? tr("%1 runs out of memory").arg(name)
                    : tr("%1 needs more memory than its limit of %2").arg(name, evidence.detail);
            correction = tr("Give %1 more memory. Its data is kept.").arg(evidence.service);
        } else if (evidence.fault == Fault::Unschedulable) {
            m_incident.summary = tr("No node can run %1").arg(name);
            correction = tr("Lower what it requires, or add a node. Its data is kept.");
            offerUncordon(evidence);
        } else {
            if (evidence.fault != Fault::Crash)
                m_incident.summary = tr("Application %1 is unhealthy").arg(name);
            else if (evidence.followsUpdate)
                m_incident.summary = tr("%1 keeps crashing since its last update").arg(name);
            else
                m_incident.summary = tr("%1 keeps crashing").arg(name);
            offer(
                {"logs", tr("Show logs"), tr("See its last output. Nothing changes."),
                 "qdctl app logs " + key, "application", key + "/logs"});
        }
        if (evidence.followsUpdate && evidence.fault != Fault::None)
            offer(
                {"rollback", tr("Roll back"),
                 tr("Runs the previous revision, without the last update. Its data is kept."),
                 "qdctl app rollback " + key, "application", key + "/rollback"});
        const bool hasSource = evidence.manifest.isEmpty();
        offer(
            {"edit",
             tr("Edit %1").arg(name),
             correction,
             {},
             hasSource ? "application" : "kube",
             hasSource ? key + "/edit" : evidence.manifest});
    }

    /// If the pods have volumes, only the node with those is of use.
    void offerUncordon(const Evidence &evidence)
    {
        const auto node = std::ranges::find_if(m_facts.cordoned, [&evidence](const QString &id) {
            return evidence.nodes.isEmpty() || evidence.nodes.contains(id);
        });
        if (node == m_facts.cordoned.end())
            return;
        const QString name = m_facts.nodeNames.value(*node);
        offer(
            {"uncordon", tr("Uncordon %1").arg(name), tr("The node accepts new workloads again."),
             "qdctl node uncordon " + name, "node", *node});
    }

    /// One for each service.
    QString applicationCauses() const
    {
        QStringList services;
        QStringList causes;
        for (const HealthProblem &problem : m_group.problems) {
            const Evidence evidence = m_facts.evidence.value(problem.id);
            if (services.contains(evidence.service) ||
                (evidence.service.isEmpty() && !services.isEmpty() &&
                 problem.rule == u"deployment.failed"))
                continue;
            if (!evidence.service.isEmpty())
                services.append(evidence.service);
            causes.append(plainWords(
                evidence.message.isEmpty() ? problem.cause
                                           : evidence.service + ": " + evidence.message));
        }
        return joinFacts(causes);
    }

    void describeVolume()
    {
        const auto volume = std::ranges::find(m_facts.volumes, m_first.object, &VolumeFacts::name);
        if (volume == m_facts.volumes.end())
            return;
        if (m_first.rule == u"volume.usage")
            m_incident.summary = tr("Volume %1 holds more data than its size").arg(m_first.name);
        offer(
            {volume->isReplicated ? "enlargeCopies" : "enlarge", tr("Enlarge volume"),
             tr("Needs free space on its node. Nothing is lost."),
             "qdctl volume replicate " + m_first.name + (volume->isReplicated ? "" : " --undo") +
                 " --size SIZE",
             "volume", m_first.name});
        for (const QString &key : std::as_const(m_incident.applications))
            offer(
                {"files",
                 tr("Browse files"),
                 tr("Make room in it. Loses the files that you delete."),
                 {},
                 "application",
                 key + "/files",
                 true});
    }

    void describeDomain()
    {
        // RFC 8555, section 6.7: no address, no response at it, or the response of another server.
        static const QRegularExpression astray(
            "acme:error:(?:dns|connection|unauthorized)\\b[ :]*(.*)");
        const QRegularExpressionMatch match = astray.match(m_first.cause);
        if (!match.hasMatch() || m_first.cause.contains(u"TXT") || m_first.cause.contains(u"CAA"))
            return;
        static const QRegularExpression challenge(R"(/\.well-known/acme-challenge/[\w-]*)");
        m_incident.summary = tr("The name %1 does not lead to this cluster").arg(m_first.name);
        m_incident.cause = tr("It gets no certificate. The issuer reports: %1")
                               .arg(match.captured(1).remove(challenge));
        offer(
            {"dns", tr("Correct its DNS"),
             tr("At your DNS provider, point %1 at the cluster's public address. Port 80 must be "
                "open.")
                 .arg(m_first.name)});
        offer(
            {"renew", tr("Renew certificate"),
             tr("Afterwards, to skip the wait. It counts against the issuer's rate limits."),
             "qdctl certificate renew " + m_first.object, "tlsCertificate", m_first.object});
    }

    void describeBackup()
    {
        static const QRegularExpression unusable(
            "repository|target|config file", QRegularExpression::CaseInsensitiveOption);
        if (m_facts.backupTarget.isEmpty() || !m_first.cause.contains(unusable))
            return;
        m_incident.summary = tr("The backup target %1 cannot be used").arg(m_facts.backupTarget);
        for (const VolumeFacts &volume : m_facts.volumes)
            affect(volume.application);
        offer(
            {"backup", tr("Back up now"),
             tr("Once the target is back. Until then, applications run, but their changes are in "
                "no backup."),
             "qdctl backup create", "backup"});
        offer(
            {"target", tr("Change the target"),
             tr("If it is gone for good. The new one has none of the earlier backups."),
             "qdctl backup target TARGET", "backup", "setup"});
    }

    void describeUnit()
    {
        const QString &unit = m_first.object;
        offer(
            {"logs", tr("Show logs"), tr("See its last output. Nothing changes."),
             "qdctl logs " + unit, "unit", unit});
        offer(
            {"edit", tr("Edit unit file"), tr("The unit restarts with the corrected file."),
             "qdctl unit edit " + unit, "unitFile", unit});
    }

    const ProblemGroup &m_group;
    const IncidentFacts &m_facts;
    const HealthProblem &m_first;
    Incident m_incident;
};

} // namespace

bool hasRule(const HealthProblem &problem, std::initializer_list<RuleId> rules)
{
    return std::ranges::any_of(rules, [&problem](RuleId each) {
        return problem.rule == QLatin1String(QByteArrayView(each.rule.id));
    });
}

bool isNodeDown(const HealthProblem &problem)
{
    return hasRule(problem, {"node.lost", "node.silent"});
}

bool mentions(const QString &text, const QString &name)
{
    return !name.isEmpty() && text.contains(name) &&
           text.contains(QRegularExpression(
               R"((?<![\w-]))" + QRegularExpression::escape(name) + R"((?![\w-]))"));
}

QString affectedApplication(const HealthProblem &problem, const IncidentFacts &facts)
{
    if (problem.kind == u"application" ||
        (problem.rule == u"backup.drill" && problem.object != u"*"))
        return problem.object;
    const auto volume = std::ranges::find(facts.volumes, problem.object, &VolumeFacts::name);
    return problem.kind == u"volume" && volume != facts.volumes.end()
               ? volume->application
               : facts.evidence.value(problem.id).application;
}

QDateTime onsetOf(const HealthProblem &problem, const IncidentFacts &facts)
{
    const QDateTime known = facts.evidence.value(problem.id).since;
    return known.isValid() ? std::min(known, problem.since) : problem.since;
}

Incident writeIncident(const ProblemGroup &group, const IncidentFacts &facts)
{
    return IncidentWriter(group, facts).write();
}

} // namespace qd::health
