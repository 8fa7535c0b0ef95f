// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/validation_rules.h"

#include "agent/kube/schema/structural.h"
#include "shared/formats/kube/json.h"

#include <QRegularExpression>

namespace qd::kube::schema {
namespace {

constexpr qsizetype kMaxRuleFindings = 100;
constexpr qsizetype kMaxRuleTextLength = 5 << 10;
constexpr qint64 kStepsPerRule = 10;

bool hasRules(const QJsonObject &schema)
{
    if (schema.isEmpty())
        return false;
    const QJsonObject properties = objectAt(schema, "properties");
    return schema.contains(u"x-kubernetes-validations") || hasRules(objectAt(schema, "items")) ||
           hasRules(objectAt(schema, "additionalProperties")) ||
           std::any_of(properties.begin(), properties.end(), [](const QJsonValue &each) {
               return hasRules(each.toObject());
           });
}

/// Rules see only the name, so a change of labels or finalizers leaves the object unchanged.
QJsonValue withVisibleMetadata(QJsonObject object)
{
    if (object.isEmpty())
        return QJsonValue::Undefined;
    const QJsonValue metadata = object.take(u"metadata");
    setAt(object, "metadata.name", metadata[u"name"]);
    setAt(object, "metadata.generateName", metadata[u"generateName"]);
    return object;
}

class RuleValidator {
public:
    struct Place {
        QJsonObject schema;
        QJsonValue json;
        QJsonValue previous;
        QString path = {};
        bool isUnchanged = false;          ///< it, or a value that contains it
        const cel::Value *value = nullptr; ///< if a rule further up has converted it
    };

    QList<FieldError> errors;
    QStringList warnings;
    std::optional<FieldError> exhaustion;

    void visit(Place place)
    {
        if (place.schema.isEmpty() || place.json.isNull() || isStopped())
            return;
        place.isUnchanged = place.isUnchanged || place.json == place.previous;
        const QJsonArray rules = arrayAt(place.schema, "x-kubernetes-validations");
        cel::Value self;
        if (!rules.isEmpty() && !place.value) {
            self = cel::fromJson(place.json, place.schema, m_session.budget);
            place.value = &self;
        }
        std::optional<cel::Value> old;
        for (qsizetype i = 0; i < rules.size() && !isStopped(); ++i)
            apply(rules[i].toObject(), place, old);
        if (place.json.isArray())
            visitItems(place);
        const QJsonObject fields = place.json.toObject();
        const bool isMap = place.schema.value(u"additionalProperties").isObject();
        for (auto it = fields.begin(); it != fields.end(); ++it) {
            const QString name = it.key();
            const QString step = isMap ? u'[' + name.left(cel::kMaxNameLength) + u']'
                                 : place.path.isEmpty() ? name
                                                        : u'.' + name;
            visit(
                {propertySchema(place.schema, name), *it, std::as_const(place.previous)[name],
                 place.path + step, place.isUnchanged,
                 place.value ? place.value->find(cel::makeString(name)) : nullptr});
        }
    }

private:
    bool isStopped() const { return exhaustion || errors.size() >= kMaxRuleFindings; }

    void visitItems(const Place &list)
    {
        const QJsonArray items = list.json.toArray();
        const QJsonObject schema = objectAt(list.schema, "items");
        const PreviousItems previous(list.schema, list.previous);
        for (qsizetype i = 0; i < items.size() && !isStopped(); ++i) {
            Q_ASSERT(!list.value || i < std::ssize(list.value->items()));
            visit(
                {schema, items[i], previous.of(items[i]),
                 list.path + u'[' + QString::number(i) + u']', list.isUnchanged,
                 list.value ? &list.value->items()[i] : nullptr});
        }
    }

    void apply(const QJsonObject &rule, const Place &place, std::optional<cel::Value> &old)
    {
        m_session.budget.spend(kStepsPerRule);
        const QString text = stringAt(rule, "rule");
        const bool isTransition = m_session.usesVariable(text, QStringLiteral("oldSelf"));
        const bool isOptional = boolAt(rule, "optionalOldSelf");
        const bool hasOld = !place.previous.isUndefined() && !place.previous.isNull();
        if (isTransition && !hasOld && !isOptional)
            return;
        const cel::Variables variables = [&](const QString &name) -> std::optional<cel::Value> {
            if (name != u"oldSelf")
                return name == u"self" ? std::optional(*place.value) : std::nullopt;
            if (hasOld && !old) {
                const cel::Value value =
                    cel::fromJson(place.previous, place.schema, m_session.budget);
                old = m_session.budget.isExhausted() ? cel::outOfBudget() : value;
            }
            return isOptional ? cel::makeOptional(old ? &*old : nullptr) : old;
        };
        const cel::Value result = m_session.evaluate(text, variables);
        if (result.isTrue())
            return;
        // An earlier release stored rules without checking them.
        const auto checked = m_session.check(text, ruleDeclarations(place.schema, isOptional));
        const QString message = stringAt(rule, "message").trimmed().left(kMaxRuleTextLength);
        const QString label = message.isEmpty() ? text.trimmed().left(kMaxRuleTextLength) : message;
        if (m_session.budget.isExhausted() ||
            (result.isError() && result.text == cel::outOfBudget().text)) {
            exhaustion = failure(
                place, u'\'' + cel::outOfBudget().text +
                           "': no further validation rules will be run due to call cost exceeds "
                           "limit for rule: " +
                           label);
        } else if (
            !checked ||
            (checked->type.tag != cel::Tag::Bool && checked->type.tag != cel::Tag::Dyn)) {
            report(
                {{}, place.path, "ignored: the definition's rule does not compile: " + label},
                true);
        } else if (result.isError()) {
            report(
                failure(place, result.text + " evaluating rule: " + label),
                place.isUnchanged && !isTransition);
        } else {
            QString detail =
                m_session.evaluateMessage(stringAt(rule, "messageExpression"), variables);
            if (detail.isEmpty())
                detail = message.isEmpty() ? "failed rule: " + label : message;
            report(violation(rule, place, detail), place.isUnchanged && !isTransition);
        }
    }

    static FieldError failure(const Place &place, const QString &detail)
    {
        return {
            "FieldValueInvalid", place.path,
            "Invalid value: \"" + stringAt(place.schema, "type") + "\": " + detail};
    }

    FieldError violation(const QJsonObject &rule, const Place &place, const QString &detail)
    {
        FieldError error = failure(place, detail);
        const QString fieldPath = stringAt(rule, "fieldPath");
        m_session.budget.spend(
            kStepsPerRule * (1 + fieldPath.size()) +
            stringAt(rule, "message").size() / cel::kCharactersPerStep);
        if (const QString path = normalizedFieldPath(place.schema, fieldPath); !path.isEmpty())
            error.field += error.field.isEmpty() ? path : u'.' + path;
        const QString reason = stringAt(rule, "reason");
        if (reason == u"FieldValueRequired")
            return {reason, error.field, "Required value: " + detail};
        if (reason == u"FieldValueForbidden")
            return {reason, error.field, "Forbidden: " + detail};
        if (reason == u"FieldValueDuplicate")
            return {
                reason, error.field, "Duplicate value: \"" + stringAt(place.schema, "type") + u'"'};
        return error;
    }

    void report(FieldError error, bool isTolerated)
    {
        if (error.field.isEmpty())
            error.field = "<nil>";
        if (!isTolerated)
            errors.append(error);
        else if (warnings.size() < kMaxRuleFindings)
            warnings.append((error.field + ": " + error.message).simplified());
    }

    cel::Session m_session;
};

} // namespace

QStringList applyValidationRules(
    const QJsonObject &schema, const QJsonObject &object, const QJsonObject &previous,
    QList<FieldError> &errors)
{
    if (!hasRules(schema))
        return {};
    // Rules rely on the types, the required fields and the size limits.
    if (std::ranges::any_of(errors, [](const FieldError &error) {
            return error.reason != u"FieldValueInvalid" && error.reason != u"FieldValueDuplicate";
        })) {
        errors.append(
            {"FieldValueInvalid", "<nil>",
             "Invalid value: null: some validation rules were not checked because the object was "
             "invalid; correct the existing errors to complete validation"});
        return {};
    }
    RuleValidator::Place root{
        asResourceSchema(schema), withVisibleMetadata(object), withVisibleMetadata(previous)};
    root.isUnchanged = root.json == root.previous;
    // No rule can keep the finalizers of a deleted object.
    if (root.isUnchanged && valueAt(previous, "metadata.deletionTimestamp").isString())
        return {};
    RuleValidator validator;
    validator.visit(root);
    errors += validator.errors;
    if (validator.exhaustion && root.isUnchanged)
        validator.warnings.append(validator.exhaustion->message.simplified());
    else if (validator.exhaustion)
        errors.append(*validator.exhaustion);
    return validator.warnings;
}

QJsonObject asResourceSchema(QJsonObject schema)
{
    schema.insert(u"x-kubernetes-embedded-resource", true);
    return schema;
}

cel::Declarations ruleDeclarations(const QJsonObject &schema, bool isOldSelfOptional)
{
    const cel::Type self = cel::typeOfSchema(schema);
    return {
        {"self", self},
        {"oldSelf", isOldSelfOptional ? cel::Type{cel::Tag::Optional, {self}} : self}};
}

QString normalizedFieldPath(QJsonObject schema, const QString &path)
{
    static const QRegularExpression step(R"(\G(?|\.([^.\[\]]+)|\['((?:[^'\\]|\\.)*+)'\]))");
    static const QRegularExpression escape(R"(\\(.))");
    QString result;
    for (qsizetype at = 0; at < path.size() && path.size() <= kMaxRuleTextLength;) {
        const auto match = step.match(path, at);
        const QString name = match.captured(1).replace(escape, "\\1");
        result += !schema.contains(u"properties") ? u'[' + name + u']'
                  : at == 0                       ? name
                                                  : u'.' + name;
        schema = propertySchema(schema, name);
        if (!match.hasMatch() || schema.isEmpty())
            return {};
        at = match.capturedEnd();
    }
    return result;
}

} // namespace qd::kube::schema
