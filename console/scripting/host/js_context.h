// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QVariant>
#include <deque>
#include <functional>
#include <memory>

struct OpaqueJSContext;
struct OpaqueJSValue;

namespace qd::scripting {

/// A value of the script engine, protected from its garbage collector. Null stands for undefined.
struct JsValue {
    std::shared_ptr<const OpaqueJSValue> handle;
};

/// What a piece of JavaScript returned or threw.
struct Completion {
    JsValue value;
    bool isThrown = false;
};

/// One JavaScriptCore context, for one thread. It must outlive its values.
///
/// A QVariant that crosses it holds a bool, int, double, QString, QStringList, QByteArray (an
/// ArrayBuffer), JsValue or nothing (undefined).
class JsContext {
public:
    /// Call it on the main thread before the first context is made. Otherwise the library crashes
    /// when its timer starts a full garbage collection.
    static void initializeMainThread();

    /// `mustStop` is polled while JavaScript runs. Once it returns true, that code is terminated,
    /// and calls no C++ in the meantime. `memoryMiB` only paces the garbage collector.
    JsContext(int memoryMiB, std::function<bool()> mustStop);
    ~JsContext();
    Q_DISABLE_COPY_MOVE(JsContext)

    /// Defines a global with the Q_INVOKABLE methods of the object's own class.
    void expose(const QString &name, QObject &object);
    /// Makes the exposed method that is running throw when it returns.
    void raise(const JsValue &error) { m_raised = error; }
    /// `handler` takes the promise and its reason. Returns false if the library cannot call it.
    bool onUnhandledRejection(const JsValue &handler);

    /// Runs `work`, and then all promise reactions.
    void runTurn(const std::function<void()> &work);
    Completion evaluate(const QString &code, const QString &fileName = {});
    Completion call(const JsValue &function, const QVariantList &arguments = {});
    /// Throws the SyntaxError, if there is one. Runs nothing.
    Completion checkSyntax(const QString &code, const QString &fileName);
    JsValue makeError(const QString &message, const QString &code);
    QStringList toStrings(const JsValue &list);

private:
    using Ref = const OpaqueJSValue *;
    using Native = std::function<Ref(const QList<Ref> &arguments, Ref *thrown)>;

    JsValue keep(Ref value);
    Ref toScript(const QVariant &value);
    QVariant fromScript(Ref value, QMetaType type);
    Ref makeFunction(Native native);
    Ref invoke(QObject &object, int index, const QList<Ref> &arguments, Ref *thrown);
    void schedulePoll();

    OpaqueJSContext *m_context;
    std::function<bool()> m_mustStop;
    std::deque<Native> m_natives;
    JsValue m_raised;
    JsValue m_runReactions;
};

} // namespace qd::scripting
