// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/calicoctl_planner.h"
#include "shared/base/json_text.h"

namespace qd::policy {
namespace {

constexpr qsizetype kMaxProfileNameLength = 39;

} // namespace

Result<void> CalicoPlanner::profileCommand()
{
    if (is("profile show", {"detailed"})) {
        showProfiles();
        return {};
    }
    if (is("profile add *"))
        return addProfile(m_words[2]);
    if (is("profile remove *", {"no-check"}))
        return removeProfile(m_words[2]);
    if (!is("profile * tag * ...") && !is("profile * rule * ...", {"at"}))
        return unknownCommand();
    const QString name = m_words[1];
    if (!m_calico.profiles.contains(name))
        return refuse("Profile " + name + " not found.");
    Profile profile = m_calico.profiles[name];
    if (is("profile * rule update")) {
        QD_TRY(readProfileRules(m_command.input, name, profile));
        put(kProfileKeys + name + "/rules", profileRulesJson(name, profile));
        print("Successfully updated rules on profile " + name);
        return {};
    }
    if (!profile.problem.isEmpty())
        return refuse("Cannot read profile " + name + ": " + profile.problem);
    if (m_words[2] == u"tag")
        return changeTags(name, profile.tags);
    if (is("profile * rule json")) {
        m_plan.output = QString::fromUtf8(QJsonDocument(profileRulesJson(name, profile)).toJson());
        return {};
    }
    if (!is("profile * rule show"))
        return changeRule(name, profile);
    for (const QList<ProfileRule> *rules : {&profile.inbound, &profile.outbound}) {
        print(rules == &profile.inbound ? "Inbound rules:" : "Outbound rules:");
        for (qsizetype i = 0; i < rules->size(); ++i)
            print(QStringLiteral(" %1 ").arg(i + 1, 3) + rules->at(i).text());
    }
    return {};
}

void CalicoPlanner::showProfiles()
{
    const bool isDetailed = m_options.contains("detailed");
    QStringList headings{"Name"};
    if (isDetailed)
        headings += {"Host", "Orchestrator ID", "Workload ID", "Endpoint ID", "State"};
    QList<QStringList> rows;
    for (const QString &name : m_calico.profiles.keys()) {
        const qsizetype before = rows.size();
        for (const Workload &each : m_calico.workloads) {
            if (isDetailed && each.profiles.contains(name))
                rows.append(
                    {name, each.host, each.orchestrator, each.workloadId, each.endpointId,
                     each.isActive ? "active" : "inactive"});
        }
        if (rows.size() == before)
            rows.append(QStringList{name} + QStringList(headings.size() - 1, "None"));
    }
    printTable(headings, rows);
}

Result<void> CalicoPlanner::addProfile(const QString &name)
{
    if (!isCalicoName(name) || name.contains(u'/') || name.size() > kMaxProfileNameLength)
        return refuse("Profile names must be < 40 character long and can only contain numbers, "
                      "letters, dots, dashes and underscores.");
    if (name.startsWith(u'_')) // the store does not list such keys
        return refuse("Profile names must not start with an underscore.");
    if (m_calico.profiles.contains(name)) {
        print("Profile " + name + " already exists.");
        return {};
    }
    ProfileRule rule;
    rule.allows = true;
    Profile profile;
    profile.outbound = {rule};
    rule.source.tag = name;
    profile.inbound = {rule};
    put(kProfileKeys + name + "/tags", compactJson(QJsonArray{name}));
    put(kProfileKeys + name + "/rules", profileRulesJson(name, profile));
    print("Created profile " + name);
    return {};
}

Result<void> CalicoPlanner::removeProfile(const QString &name)
{
    if (!m_calico.profiles.contains(name))
        return refuse("Profile " + name + " not found.");
    const auto usesIt = [&name](const Workload &each) { return each.profiles.contains(name); };
    if (!m_options.contains("no-check") && std::ranges::any_of(m_calico.workloads, usesIt))
        return refuse("Cannot remove profile - profile in use by endpoint(s).\n"
                      "Use the '--no-check' flag to remove the profile anyway.");
    remove(kProfileKeys + name);
    print("Deleted profile " + name);
    return {};
}

Result<void> CalicoPlanner::changeTags(const QString &name, QStringList tags)
{
    const QString tag = m_words.value(4);
    if (is("profile * tag show")) {
        for (const QString &each : std::as_const(tags))
            print(each);
        return {};
    }
    if (is("profile * tag add *")) {
        if (!isCalicoName(tag))
            return refuse("Tags can only contain numbers, letters, dots, dashes and underscores.");
        if (!tags.contains(tag))
            tags.append(tag);
        print("Tag " + tag + " added to profile " + name);
    } else if (is("profile * tag remove *")) {
        if (tags.removeAll(tag) == 0)
            return refuse("Tag " + tag + " is not on profile " + name);
        print("Tag " + tag + " removed from profile " + name);
    } else {
        return unknownCommand();
    }
    put(kProfileKeys + name + "/tags", compactJson(QJsonArray::fromStringList(tags)));
    return {};
}

Result<void> CalicoPlanner::changeRule(const QString &name, Profile profile)
{
    const bool adds = m_words[3] == u"add";
    const QString direction = m_words.value(4);
    if ((!adds && m_words[3] != u"remove") || (direction != u"inbound" && direction != u"outbound"))
        return unknownCommand();
    QList<ProfileRule> &rules = direction == u"inbound" ? profile.inbound : profile.outbound;
    const bool hasPosition = m_options.contains("at");
    const qsizetype position = hasPosition ? m_options["at"].toInt() - 1LL : rules.size();
    if (hasPosition && (position < 0 || position >= rules.size() + (adds ? 1 : 0)))
        return refuse("Position " + m_options["at"] + " is out of range.");
    if (!adds && hasPosition) {
        if (m_words.size() > 5)
            return refuse("Give either a position or a rule.");
        rules.removeAt(position);
    } else if (const auto rule = parseRule(m_words.mid(5)); !rule) {
        return fail(rule.error());
    } else if (!adds) {
        if (!rules.removeOne(*rule))
            return refuse("Rule not found.");
    } else if (rules.contains(*rule)) {
        print("Rule already present, skipping.");
    } else if (rules.size() >= kMaxRules) {
        return refuse(QStringLiteral("A profile has at most %1 rules each way.").arg(kMaxRules));
    } else {
        rules.insert(position, *rule);
    }
    put(kProfileKeys + name + "/rules", profileRulesJson(name, profile));
    return {};
}

} // namespace qd::policy
