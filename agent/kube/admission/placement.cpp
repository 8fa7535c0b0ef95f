// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"

namespace qd::kube::admission {
namespace {

constexpr const char *kRequiredTerms = "requiredDuringSchedulingIgnoredDuringExecution";
constexpr const char *kPreferredTerms = "preferredDuringSchedulingIgnoredDuringExecution";

void checkRequirement(const Field &requirement, const QStringList &operators)
{
    const QString op = requirement["operator"].text();
    const Field values = requirement["values"];
    requirement["key"].expectQualifiedName();
    requirement["operator"].expectOneOf(operators);
    if (op.endsWith(u"In") && values.isEmpty())
        values.missing("must be specified when `operator` is 'In' or 'NotIn'");
    if (op.contains(u"Exist") && !values.isEmpty())
        values.forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
    if ((op == u"Gt" || op == u"Lt") && values.value().toArray().size() != 1)
        values.missing("must be specified single value when `operator` is 'Lt' or 'Gt'");
}

void checkNodeTerm(const Field &term, bool isRequired)
{
    for (const Field &requirement : term["matchExpressions"].elements()) {
        checkRequirement(requirement, {"DoesNotExist", "Exists", "Gt", "In", "Lt", "NotIn"});
        if (isRequired)
            std::ranges::for_each(
                requirement.strict()["values"].elements(), &Field::expectLabelValue);
    }
    for (const Field &requirement : term.strict()["matchFields"].elements()) {
        requirement["key"].expectOneOf({"metadata.name"});
        requirement["operator"].expectOneOf({"In", "NotIn"});
        const std::vector<Field> names = requirement["values"].elements();
        if (names.size() != 1)
            requirement["values"].missing("must be only one value for a node field selector");
        else if (names.front().require())
            names.front().expectDnsSubdomain();
    }
}

/// The selector of an affinity term or a spread constraint, and the keys that extend it.
void checkPodFilter(const Field &term)
{
    term["topologyKey"].require();
    checkLabelSelector(term["labelSelector"]);
    for (const Field &keys : {term["matchLabelKeys"], term["mismatchLabelKeys"]}) {
        if (!term["labelSelector"].isPresent())
            keys.expectAbsent("must not be specified when labelSelector is not set");
        std::ranges::for_each(keys.elements(), &Field::expectQualifiedName);
    }
    const QStringList list = stringsAt(term.value().toObject(), "mismatchLabelKeys");
    const QSet<QString> mismatched(list.begin(), list.end());
    for (const Field &key : term["matchLabelKeys"].elements()) {
        if (mismatched.contains(key.text()))
            key.invalid("exists in both matchLabelKeys and mismatchLabelKeys");
    }
}

void checkPodTerm(const Field &term)
{
    checkPodFilter(term);
    term["topologyKey"].expectQualifiedName();
    checkLabelSelector(term["namespaceSelector"]);
    for (const Field &name : term["namespaces"].elements()) {
        name.require();
        name.expectDnsLabel();
    }
}

void checkAffinity(const Field &affinity)
{
    checkNodeSelector(affinity["nodeAffinity"][kRequiredTerms]);
    const Field strict = affinity.strict();
    for (const Field &term : strict["nodeAffinity"][kPreferredTerms].elements()) {
        term["weight"].expectBetween(1, 100);
        checkNodeTerm(term["preference"], false);
    }
    for (const Field &rules : {strict["podAffinity"], strict["podAntiAffinity"]}) {
        std::ranges::for_each(rules[kRequiredTerms].elements(), checkPodTerm);
        for (const Field &term : rules[kPreferredTerms].elements()) {
            term["weight"].expectBetween(1, 100);
            checkPodTerm(term["podAffinityTerm"]);
        }
    }
}

void checkSpread(const Field &constraints)
{
    QSet<QString> seen;
    for (const Field &constraint : constraints.elements()) {
        const Field action = constraint["whenUnsatisfiable"];
        checkPodFilter(constraint);
        action.expectOneOf({"DoNotSchedule", "ScheduleAnyway"});
        action.with(QString(constraint["topologyKey"].text() + ", " + action.text()))
            .expectUnique(seen);
        constraint["maxSkew"].expectAtLeast(1);
        constraint["minDomains"].expectAtLeast(1);
        if (action.text() != u"DoNotSchedule")
            constraint["minDomains"].expectAbsent("requires whenUnsatisfiable=DoNotSchedule");
        for (const char *policy : {"nodeAffinityPolicy", "nodeTaintsPolicy"})
            constraint[policy].expectOneOf({"Honor", "Ignore"});
    }
}

void checkToleration(const Field &toleration)
{
    const Field op = toleration["operator"];
    op.expectOneOf({"Equal", "Exists"});
    toleration["effect"].expectOneOf({"NoExecute", "NoSchedule", "PreferNoSchedule"});
    if (toleration["key"].isEmpty() && op.text() != "Exists")
        op.invalid("operator must be Exists when `key` is empty");
    if (op.text() == "Exists" && !toleration["value"].isEmpty())
        op.invalid("value must be empty when `operator` is 'Exists'");
    const Field strict = toleration.strict();
    strict["key"].expectQualifiedName();
    strict["value"].expectLabelValue();
    if (strict["tolerationSeconds"].isPresent() && strict["effect"].text() != u"NoExecute")
        strict["effect"].invalid("effect must be 'NoExecute' when `tolerationSeconds` is set");
}

} // namespace

void checkLabelSelector(const Field &field)
{
    field["matchLabels"].expectLabels();
    for (const Field &requirement : field["matchExpressions"].elements()) {
        checkRequirement(requirement, {"DoesNotExist", "Exists", "In", "NotIn"});
        std::ranges::for_each(requirement["values"].elements(), &Field::expectLabelValue);
    }
}

void checkNodeSelector(const Field &selector)
{
    if (selector.isPresent())
        selector["nodeSelectorTerms"].require();
    for (const Field &term : selector["nodeSelectorTerms"].elements())
        checkNodeTerm(term, true);
}

void checkPlacement(const Field &spec)
{
    spec["nodeName"].expectDnsSubdomain();
    spec["nodeSelector"].expectLabels();
    std::ranges::for_each(spec["tolerations"].elements(), checkToleration);
    if (spec["affinity"].isPresent())
        checkAffinity(spec["affinity"]);
    const Field strict = spec.strict();
    checkSpread(strict["topologySpreadConstraints"]);
    strict["runtimeClassName"].expectDnsSubdomain();
    strict["priorityClassName"].expectDnsSubdomain();
    strict["preemptionPolicy"].expectOneOf({"Never", "PreemptLowerPriority"});
    QSet<QString> gates;
    for (const Field &gate : strict["schedulingGates"].elements()) {
        gate["name"].expectQualifiedName();
        gate["name"].expectUnique(gates);
    }
}

void checkNarrowedPlacement(const Field &spec, const QJsonObject &previous)
{
    const Field old = spec.with(previous);
    const Field selector = spec["nodeSelector"];
    for (const auto &[key, label] : old["nodeSelector"].entries()) {
        if (selector.value()[key] != label.value())
            return selector.invalid("only additions to spec.nodeSelector are allowed");
    }
    const auto termsOf = [](const Field &each) {
        return each["affinity.nodeAffinity"][kRequiredTerms]["nodeSelectorTerms"];
    };
    const std::vector<Field> before = termsOf(old).elements();
    const std::vector<Field> after = termsOf(spec).elements();
    if (!before.empty() && before.size() != after.size())
        return termsOf(spec).invalid("no additions/deletions to a non-empty list are allowed");
    for (size_t i = 0; i < before.size(); ++i) {
        for (const char *list : {"matchExpressions", "matchFields"}) {
            const QJsonArray had = before[i][list].value().toArray();
            const QJsonArray has = after[i][list].value().toArray();
            if (has.size() < had.size() || !std::equal(had.begin(), had.end(), has.begin()))
                after[i].invalid("only additions are allowed (no mutations or deletions)");
        }
    }
}

} // namespace qd::kube::admission
