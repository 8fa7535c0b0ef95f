// SPDX-License-Identifier: GPL-3.0-or-later
// JsContext on QuickJS.
#include "console/scripting/host/js_context.h"

#include <QDateTime>
#include <QMetaMethod>
#include <QSet>
#include <QStringDecoder>
#include <QTimeZone>
#include <quickjs.h>

#pragma clang diagnostic ignored "-Wc99-extensions" // JS_UNDEFINED is a compound literal

/// Minutes west of UTC. packaging/windows/recipes/quickjs.sh makes the engine call it.
extern "C" int qdTimezoneOffset(int64_t timeMs)
{
    // Not the C library's local time, which misreads a name such as Europe/Berlin in TZ.
    static const QTimeZone named(qgetenv("TZ"));
    static const QTimeZone zone = named.isValid() ? named : QTimeZone::systemTimeZone();
    return -QDateTime::fromMSecsSinceEpoch(timeMs, zone).offsetFromUtc() / 60;
}

namespace qd::scripting {
namespace {

/// Half of the thread's stack. The rest is for the exposed methods.
constexpr size_t kMaxScriptStackBytes = 8 << 20;
constexpr int kMaxListLength = 1 << 20;

/// Valid for as long as `value` is.
JSValue borrow(const JsValue &value)
{
    return value.handle ? *static_cast<const JSValue *>(value.handle.get()) : JS_UNDEFINED;
}

} // namespace

struct JsContext::Engine {
    struct Rejection {
        JsValue promise;
        JsValue reason;
    };

    /// Takes over the caller's reference.
    JsValue adopt(JSValue value) const;
    JsValue share(JSValue value) const { return adopt(JS_DupValue(context, value)); }
    Completion complete(JSValue result) const;
    Completion evaluate(const QString &code, const QString &fileName, int flags) const;
    /// Returns a new reference.
    JSValue toScript(const QVariant &value) const;
    QVariant fromScript(JSValue value, QMetaType type) const;
    JSValue callMethod(int number, int count, JSValue *arguments) const;
    bool poll() const;
    void reportRejections();

    JsContext &owner;
    JSRuntime *runtime = q_check_ptr(JS_NewRuntime());
    JSContext *context = q_check_ptr(JS_NewContext(runtime));
    QList<std::pair<QObject *, int>> methods;
    JsValue errorConstructor;
    JsValue rejectionHandler;
    QList<Rejection> rejections;
    QSet<const void *> unhandled; ///< the promises in `rejections` that still have no handler
};

JsValue JsContext::Engine::adopt(JSValue value) const
{
    const auto release = [this](const JSValue *kept) {
        JS_FreeValue(context, *kept);
        delete kept;
    };
    return {{new JSValue(value), release}};
}

Completion JsContext::Engine::complete(JSValue result) const
{
    const bool isThrown = JS_IsException(result) != 0;
    return {adopt(isThrown ? JS_GetException(context) : result), isThrown};
}

Completion
JsContext::Engine::evaluate(const QString &code, const QString &fileName, int flags) const
{
    const QByteArray text = code.toUtf8();
    return complete(
        JS_Eval(context, text.constData(), size_t(text.size()), qUtf8Printable(fileName), flags));
}

JSValue JsContext::Engine::toScript(const QVariant &value) const
{
    switch (value.typeId()) {
    case QMetaType::Bool:
        return JS_NewBool(context, int(value.toBool()));
    case QMetaType::Int:
    case QMetaType::Double:
        return JS_NewFloat64(context, value.toDouble());
    case QMetaType::QString: {
        const QByteArray text = value.toString().toUtf8();
        return JS_NewStringLen(context, text.constData(), size_t(text.size()));
    }
    case QMetaType::QStringList: {
        const JSValue list = JS_NewArray(context);
        uint32_t index = 0;
        for (const QString &item : value.toStringList())
            JS_DefinePropertyValueUint32(context, list, index++, toScript(item), JS_PROP_C_W_E);
        return list;
    }
    case QMetaType::QByteArray: {
        const QByteArray bytes = value.toByteArray();
        return JS_NewArrayBufferCopy(
            context, reinterpret_cast<const uint8_t *>(bytes.constData()), size_t(bytes.size()));
    }
    default:
        return JS_DupValue(context, borrow(value.value<JsValue>()));
    }
}

/// As with JavaScriptCore, a conversion that throws gives an empty value.
QVariant JsContext::Engine::fromScript(JSValue value, QMetaType type) const
{
    if (type == QMetaType::fromType<JsValue>())
        return QVariant::fromValue(share(value));
    if (JS_IsUndefined(value) != 0 || JS_IsNull(value) != 0 || JS_IsException(value) != 0)
        return QVariant(type);
    size_t size = 0;
    switch (type.id()) {
    case QMetaType::Bool:
        return JS_ToBool(context, value) > 0;
    case QMetaType::Int: {
        int32_t number = 0;
        return JS_ToInt32(context, &number, value) == 0 ? number : 0;
    }
    case QMetaType::Double: {
        double number = 0;
        return JS_ToFloat64(context, &number, value) == 0 ? number : qQNaN();
    }
    case QMetaType::QStringList:
        return owner.toStrings(share(value));
    case QMetaType::QByteArray: {
        const uint8_t *const bytes = JS_GetArrayBuffer(context, &size, value);
        return QByteArray(reinterpret_cast<const char *>(bytes), qsizetype(size));
    }
    default:
        Q_ASSERT(type.id() == QMetaType::QString);
        const char *const bytes = JS_ToCStringLen(context, &size, value);
        QStringDecoder decode(QStringDecoder::Utf8, QStringDecoder::Flag::ConvertInitialBom);
        const QString text = decode(QByteArrayView(bytes, qsizetype(size)));
        JS_FreeCString(context, bytes);
        return text;
    }
}

JSValue JsContext::Engine::callMethod(int number, int count, JSValue *arguments) const
{
    const auto [object, index] = methods[number];
    const QVariant result = owner.invoke(*object, index, [&](int position, QMetaType type) {
        return position < count ? fromScript(arguments[position], type) : QVariant(type);
    });
    const JsValue error = std::exchange(owner.m_raised, {});
    return error.handle ? JS_Throw(context, JS_DupValue(context, borrow(error))) : toScript(result);
}

/// An async function turns the engine's interrupt into a rejection, and pending reactions cannot be
/// removed. So a stopped script loses its stack until the turn ends: each call then fails at once.
bool JsContext::Engine::poll() const
{
    const bool mustStop = owner.m_mustStop();
    if (mustStop)
        JS_SetMaxStackSize(runtime, 1);
    return mustStop;
}

void JsContext::Engine::reportRejections()
{
    for (const auto &[promise, reason] : std::exchange(rejections, {})) {
        if (unhandled.remove(JS_VALUE_GET_PTR(borrow(promise))) && !poll())
            owner.call(
                rejectionHandler, {QVariant::fromValue(promise), QVariant::fromValue(reason)});
    }
}

void JsContext::initializeMainThread() {}

JsContext::JsContext(int /*memoryMiB*/, std::function<bool()> mustStop)
    : m_mustStop(std::move(mustStop))
    , m_engine(new Engine{*this})
{
    JS_SetContextOpaque(m_engine->context, m_engine.get());
    JS_SetMaxStackSize(m_engine->runtime, kMaxScriptStackBytes);
    JS_SetCanBlock(m_engine->runtime, 1);
    // Before the first poll: the owner of `mustStop` may not be constructed yet.
    m_engine->errorConstructor = evaluate("Error").value;
    const auto poll = [](JSRuntime *, void *data) {
        return int(static_cast<Engine *>(data)->poll());
    };
    JS_SetInterruptHandler(m_engine->runtime, poll, m_engine.get());
}

JsContext::~JsContext()
{
    m_raised = m_engine->errorConstructor = m_engine->rejectionHandler = {};
    m_engine->rejections.clear();
    JS_FreeContext(m_engine->context);
    JS_FreeRuntime(m_engine->runtime);
}

void JsContext::expose(const QString &name, QObject &object)
{
    const auto dispatch = [](JSContext *context, JSValue, int count, JSValue *arguments,
                             int number) {
        return static_cast<Engine *>(JS_GetContextOpaque(context))
            ->callMethod(number, count, arguments);
    };
    JSContext *const context = m_engine->context;
    const JSValue methods = JS_NewObject(context);
    const QMetaObject &type = *object.metaObject();
    for (int i = type.methodOffset(); i < type.methodCount(); ++i) {
        const QByteArray method = type.method(i).name();
        const JSValue function = JS_NewCFunctionMagic(
            context, dispatch, method.constData(), 0, JS_CFUNC_generic_magic,
            int(m_engine->methods.size()));
        m_engine->methods.append({&object, i});
        JS_SetPropertyStr(context, methods, method.constData(), function);
    }
    const JsValue global = m_engine->adopt(JS_GetGlobalObject(context));
    JS_DefinePropertyValueStr(
        context, borrow(global), qUtf8Printable(name), methods,
        JS_PROP_WRITABLE | JS_PROP_CONFIGURABLE);
}

bool JsContext::onUnhandledRejection(const JsValue &handler)
{
    const auto track = [](JSContext *, JSValue promise, JSValue reason, int isHandled, void *data) {
        auto &engine = *static_cast<Engine *>(data);
        if (isHandled != 0) {
            engine.unhandled.remove(JS_VALUE_GET_PTR(promise));
            return;
        }
        engine.unhandled.insert(JS_VALUE_GET_PTR(promise));
        engine.rejections.append({engine.share(promise), engine.share(reason)});
    };
    m_engine->rejectionHandler = handler;
    JS_SetHostPromiseRejectionTracker(m_engine->runtime, track, m_engine.get());
    return true;
}

void JsContext::runTurn(const std::function<void()> &work)
{
    work();
    while (JS_IsJobPending(m_engine->runtime) != 0) {
        m_engine->poll();
        JSContext *ofJob = nullptr;
        JS_ExecutePendingJob(m_engine->runtime, &ofJob); // a reaction's error rejects its promise
    }
    m_engine->reportRejections();
    JS_SetMaxStackSize(m_engine->runtime, kMaxScriptStackBytes);
}

Completion JsContext::evaluate(const QString &code, const QString &fileName)
{
    return m_engine->evaluate(code, fileName, JS_EVAL_TYPE_GLOBAL);
}

Completion JsContext::call(const JsValue &function, const QVariantList &arguments)
{
    if (!function.handle)
        return {};
    QVarLengthArray<JSValue, 8> values;
    for (const QVariant &argument : arguments)
        values.append(m_engine->toScript(argument));
    // The call may destroy `function`, as when a callback cancels its own watch.
    const JsValue callee = m_engine->share(borrow(function));
    const JSValue result =
        JS_Call(m_engine->context, borrow(callee), JS_UNDEFINED, int(values.size()), values.data());
    for (const JSValue value : values)
        JS_FreeValue(m_engine->context, value);
    return m_engine->complete(result);
}

Completion JsContext::checkSyntax(const QString &code, const QString &fileName)
{
    const Completion compiled = m_engine->evaluate(code, fileName, JS_EVAL_FLAG_COMPILE_ONLY);
    return compiled.isThrown ? compiled : Completion();
}

JsValue JsContext::makeError(const QString &message, const QString &code)
{
    JsValue error = call(m_engine->errorConstructor, {message}).value;
    JS_DefinePropertyValueStr(
        m_engine->context, borrow(error), "code", m_engine->toScript(code), JS_PROP_C_W_E);
    return error;
}

QStringList JsContext::toStrings(const JsValue &list)
{
    JSContext *const context = m_engine->context;
    if (JS_IsArray(context, borrow(list)) <= 0)
        return {};
    const auto take = [this](JSValue value, QMetaType::Type type) {
        return m_engine->fromScript(borrow(m_engine->adopt(value)), QMetaType(type));
    };
    const int length =
        take(JS_GetPropertyStr(context, borrow(list), "length"), QMetaType::Int).toInt();
    QStringList strings;
    for (int i = 0; i < std::min(length, kMaxListLength); ++i) {
        const JSValue item = JS_GetPropertyUint32(context, borrow(list), uint32_t(i));
        strings.append(take(item, QMetaType::QString).toString());
    }
    return strings;
}

} // namespace qd::scripting
