// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/class_check.h"

#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/ingress.h"
#include "agent/operations/ingress/engine/sources.h"
#include "shared/base/visible.h"

namespace qd::ingress {
namespace {

/// A chart may create an Ingress just before its class.
constexpr int kClassCheckDelayMs = 2'000;
constexpr qsizetype kMaxClassNameLength = 253;

QString whyUnserved(const QString &name, bool isEnabled)
{
    const QString cause = name.isEmpty()
                              ? QStringLiteral("It names no IngressClass, and there is no default")
                              : QStringLiteral("The IngressClass \"%1\" does not exist")
                                    .arg(visible(name.left(kMaxClassNameLength)));
    return cause + ". Install a controller for it, or " +
           (isEnabled ? "" : "run qdctl ingress enable and ") + "use the class " + kClassName +
           (name.isEmpty() ? "" : ", or adopt it with qdctl ingress enable --class");
}

} // namespace

ClassCheck::ClassCheck(
    const operations::Context &context, const operations::Records<Settings> &settings)
    : m_context(context)
    , m_settings(settings)
    , m_controller(
          context.runtime, {.name = "ingress classes",
                            .scope = operations::Scope::LeaderWithPods,
                            .kinds = {kube::kinds::kIngress, kube::kinds::kIngressClass},
                            .delayMs = kClassCheckDelayMs,
                            .termEnded = [this] { m_reported.clear(); },
                            .step = std::bind_front(&ClassCheck::decide, this)})
{
}

void ClassCheck::decide(operations::Step &step)
{
    using namespace kube::kinds;
    const QHash<QString, QString> known = std::exchange(m_reported, {});
    const kube::State &state = m_context.kubernetes.state();
    const QString defaultClass = defaultClassOf(state, kIngressClass, kDefaultIngressAnnotation);
    const bool isEnabled = state.find({kIngressClass, {}, kClassName}) != nullptr;
    const QStringList adopted =
        m_settings.get().value_or(Settings()).classes.value_or(QStringList());
    for (const auto &[key, object] : state.all(kIngress)) {
        const QString name = classOf(*object, defaultClass);
        // An address shows that a controller serves it without an IngressClass.
        if (state.find({kIngressClass, {}, name}) || adopted.contains(name) ||
            !kube::objectsAt(object->json, "status.loadBalancer.ingress").isEmpty())
            continue;
        const QString message = whyUnserved(name, isEnabled);
        if (known.value(object->uid) == message)
            m_reported.insert(object->uid, message);
        else
            step.act(key.ns + u'/' + key.name, report(object, message));
    }
}

Task<> ClassCheck::report(kube::ObjectPtr ingress, QString message)
{
    m_reported.insert(ingress->uid, message);
    m_context.kubernetes.events.record(
        *ingress, "ingress-controller", kube::EventType::Warning, "ClassNotServed", message);
    co_return {};
}

} // namespace qd::ingress
