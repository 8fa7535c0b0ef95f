// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/expressions.h"

#include "agent/kube/schema/validation_rules.h"
#include "shared/base/json_text.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr qsizetype kMaxMatchConditions = 64;
constexpr double kMaxEstimatedRuleCost = 10'000'000;

/// Runs `check` on the field. If its value is stored already, errors become warnings.
void checkUnlessStored(
    const Field &field, bool isStored, const std::function<void(const Field &)> &check)
{
    if (!isStored)
        return check(field.strict());
    admission::Findings findings;
    check(Field(findings, field.value()));
    if (!findings.errors.isEmpty())
        field.warn(findings.errors.first().message.section(u'\n', 0, 0));
}

struct RuleSite {
    QJsonObject schema;
    Field field;
    double occurrences = 1; ///< infinite below a list or map without a maximum size
    bool isCorrelatable = true;
};
using RuleVisitor = std::function<void(const RuleSite &site, const Field &rule)>;

void visitRules(const RuleSite &site, const RuleVisitor &visit)
{
    if (site.schema.contains(u"x-kubernetes-validations")) {
        for (const Field &rule : site.field["x-kubernetes-validations"].elements())
            visit(site, rule);
    }
    const auto descend = [&](const Field &child, const QJsonValue &count, bool correlates) {
        if (child.value().isObject())
            visitRules(
                {child.value().toObject(), child, site.occurrences * count.toDouble(qInf()),
                 site.isCorrelatable && correlates},
                visit);
    };
    descend(
        site.field["items"], site.schema[u"maxItems"],
        stringAt(site.schema, "x-kubernetes-list-type") == u"map");
    descend(site.field["additionalProperties"], site.schema[u"maxProperties"], true);
    for (const auto &property : site.field["properties"].entries())
        descend(property.second, 1, true);
}

void visitDefinitionRules(const Field &definition, const RuleVisitor &visit)
{
    for (const Field &version : definition["spec.versions"].elements()) {
        const Field root = version["schema.openAPIV3Schema"];
        visitRules({schema::asResourceSchema(root.value().toObject()), root}, visit);
    }
}

void checkValidationRule(cel::Session &session, const RuleSite &site, const Field &rule)
{
    const Field text = rule["rule"];
    checkRuleMessage(rule["message"]);
    if (rule["message"].isEmpty() && text.text().trimmed().contains(u'\n'))
        rule["message"].missing("message must be specified if rule contains line breaks");
    rule["reason"].expectOneOf(
        {"FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"});
    if (const Field path = rule["fieldPath"];
        !path.isEmpty() && schema::normalizedFieldPath(site.schema, path.text()).isEmpty())
        path.invalid("must be a valid path");
    const Field optional = rule["optionalOldSelf"];
    const auto declarations = schema::ruleDeclarations(site.schema, optional.value().toBool());
    if (!rule["messageExpression"].isEmpty())
        checkExpression(session, rule["messageExpression"], declarations, cel::Tag::String);
    const auto checked = checkExpression(session, text, declarations, cel::Tag::Bool);
    if (!checked)
        return;
    const double occurrences = qIsFinite(site.occurrences)
                                   ? site.occurrences
                                   : double(cel::maxOccurrences(site.schema, session.budget));
    if (checked->cost * occurrences > kMaxEstimatedRuleCost)
        text.forbidden(
            "estimated rule cost exceeds budget (try simplifying the rule, or adding maxItems, "
            "maxProperties, and maxLength where arrays, maps, and strings are declared)");
    const bool isTransition = session.usesVariable(text.text(), "oldSelf");
    if (isTransition && !site.isCorrelatable)
        text.invalid("oldSelf cannot be used on the uncorrelatable portion of the schema");
    if (!isTransition && optional.isPresent())
        optional.invalid("may not be set if oldSelf is not used in rule");
}

/// Whether the previous definition has this rule with a fault. One that was sound must stay so.
class StoredFaults {
public:
    explicit StoredFaults(QJsonObject previous)
        : m_previous(std::move(previous))
    {
    }

    bool contains(const Field &rule)
    {
        admission::Findings unused;
        cel::Session session;
        visitDefinitionRules(
            Field(unused, std::exchange(m_previous, {})),
            [&](const RuleSite &site, const Field &old) {
                if (isFaulty(session, site, old))
                    m_rules.insert(compactJson(old.value()));
            });
        return m_rules.contains(compactJson(rule.value()));
    }

    static bool isFaulty(cel::Session &session, const RuleSite &site, const Field &rule)
    {
        constexpr qint64 kStepsPerCheckedRule = 100;
        if (!session.budget.spend(kStepsPerCheckedRule))
            return true;
        admission::Findings findings;
        checkValidationRule(session, site, Field(findings, rule.value()));
        return !findings.errors.isEmpty();
    }

private:
    QJsonObject m_previous; ///< until the first query
    QSet<QByteArray> m_rules;
};

} // namespace

cel::Declarations requestDeclarations()
{
    return {
        {"object", cel::Type()},
        {"oldObject", cel::Type()},
        {"request", cel::Type()},
        {"namespaceObject", cel::Type()},
        {"authorizer", cel::Type{cel::Tag::Authorizer}},
        {"authorizer.requestResource", cel::Type{cel::Tag::ResourceCheck}}};
}

std::optional<cel::Checked> checkExpression(
    cel::Session &session, const Field &expression, const cel::Declarations &declarations,
    cel::Tag wanted)
{
    if (!expression.require())
        return std::nullopt;
    const auto checked = session.check(expression.text(), declarations);
    if (!checked)
        expression.invalid("compilation failed: " + checked.error().text());
    else if (
        wanted != cel::Tag::Dyn && checked->type.tag != cel::Tag::Dyn &&
        checked->type.tag != wanted)
        expression.invalid("must evaluate to a " + cel::nameOf(wanted));
    else
        return *checked;
    return std::nullopt;
}

void checkRuleMessage(const Field &message)
{
    const QString text = message.text().trimmed();
    if (!message.isEmpty() && text.isEmpty())
        message.invalid("must be non-empty if specified");
    if (text.contains(u'\n'))
        message.invalid("must not contain line breaks");
}

void checkMatchConditions(
    cel::Session &session, const Field &conditions, const cel::Declarations &declarations)
{
    conditions.expectMaxItems(kMaxMatchConditions);
    QSet<QString> names;
    for (const Field &condition : conditions.elements()) {
        condition["name"].expectQualifiedName();
        condition["name"].expectUnique(names);
        checkExpression(session, condition["expression"], declarations, cel::Tag::Bool);
    }
}

void checkWebhookConditions(const Field &configuration, const QJsonObject &previous)
{
    QHash<QString, QJsonValue> stored;
    for (const QJsonObject &hook : objectsAt(previous, "webhooks"))
        stored.insert(stringAt(hook, "name"), valueAt(hook, "matchConditions"));
    cel::Session session;
    const cel::Declarations declarations = requestDeclarations();
    for (const Field &hook : configuration["webhooks"].elements()) {
        const Field conditions = hook["matchConditions"];
        checkUnlessStored(
            conditions, stored.value(hook["name"].text()) == conditions.value(),
            [&](const Field &field) { checkMatchConditions(session, field, declarations); });
    }
}

void checkDefinitionRules(const Field &definition, const QJsonObject &previous)
{
    cel::Session session;
    StoredFaults stored(previous);
    std::array<qsizetype, 2> reported{}; // errors and warnings
    visitDefinitionRules(definition, [&](const RuleSite &site, const Field &rule) {
        if (!StoredFaults::isFaulty(session, site, rule))
            return;
        const bool isStored = stored.contains(rule);
        if (++reported[isStored ? 1 : 0] <= Field::kMaxFindings)
            checkUnlessStored(rule, isStored, [&](const Field &field) {
                checkValidationRule(session, site, field);
            });
    });
}

} // namespace qd::kube::kinds
