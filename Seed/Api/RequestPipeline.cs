using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Api.Scopes;
using ClusterMonitor.Seed.Clustering;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Api;

/// <param name="Router">The <see cref="RequestRouter"/>, or its proxy if the seeds share a database.</param>
/// <param name="GetHandler">Returns the handler of a request type whose target is <see cref="RequestTarget.Local"/>.</param>
/// <param name="GetRemoteCaller">Returns the caller for a remote address, or null if the connection is closed.</param>
internal sealed record RequestPipelineDependencies(
    IActorRef Router,
    Func<Type, RequestHandler> GetHandler,
    Func<Address, Caller?> GetRemoteCaller,
    Func<string, IConfigKind?> FindConfigKind,
    AuditLog AuditLog,
    TimeProvider Time);

/// <summary>
/// The entry point of all client requests. Identifies the caller, checks permission and scope, dispatches the request and audits the
/// outcome, as declared in the <see cref="RequestCatalog"/>. The handlers do not check permissions.
/// </summary>
internal sealed class RequestPipeline : ReceiveActor
{
    /// <summary>Matches the timeout for report requests, which is the longest client timeout.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(2);

    /// <summary>
    /// The identity used for requests without an envelope or a remote sender, such as status page requests. This identity has read-only
    /// access because a remote peer can omit the sender.
    /// </summary>
    private static readonly Caller SystemCaller = new(AuditLog.SystemName, Role.Viewer, AuditLog.SystemName);

    private readonly RequestPipelineDependencies _dependencies;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>The connected clients that have started a query.</summary>
    private readonly HashSet<Address> _queryOwners = [];

    private readonly Dictionary<IActorRef, IActorRef> _viewerProxies = [];
    private long _nextProxyId;

    public RequestPipeline(RequestPipelineDependencies dependencies)
    {
        _dependencies = dependencies;
        Receive<CallerRequest>(envelope => Handle(envelope.Caller, envelope.Request));
        Receive<RequestDenied>(RecordDenial);
        Receive<ProxyTerminated>(terminated => _viewerProxies.Remove(terminated.Dashboard));
        Receive<WritePermissionQuery>(query => Sender.Tell(dependencies.FindConfigKind(query.Kind)?.WritePermission ?? Permission.None));
        Receive<BackgroundAuditEvent>(
            e => dependencies.AuditLog.Append(e.Event.ToEntry(e.User, AuditLog.SystemName, dependencies.Time.GetUtcNow())));
        Receive<DisassociatedEvent>(e =>
        {
            if (_queryOwners.Remove(e.RemoteAddress))
            {
                dependencies.Router.Tell(new CancelQueries { Owner = e.RemoteAddress.ToString() }, Self);
            }
        });
        ReceiveAny(message =>
        {
            if (Sender.Path.Address.HasGlobalScope)
            {
                Handle(dependencies.GetRemoteCaller(Sender.Path.Address), ApplyQueryOwner(message, Sender.Path.Address));
            }
            else if (RequestCatalog.Find(message) is not null)
            {
                Handle(SystemCaller, message);
            }
            else
            {
                // Messages from other components of this process, such as readiness probes.
                dependencies.Router.Forward(message);
            }
        });
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(RequestDenied));
        Context.System.EventStream.Subscribe(Self, typeof(BackgroundAuditEvent));
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    /// <summary>Sets the command's <c>user</c> field, if present, to the authenticated caller's name.</summary>
    internal static (IMessage Request, string Remark) ApplyCallerName(IMessage request, Caller caller)
    {
        // The user of an audit query is a filter.
        if (request is AuditQuery || request.Descriptor.FindFieldByName("user")?.Accessor is not { } user)
        {
            return (request, "");
        }

        var remark = user.GetValue(request) is string reported && reported != caller.Name ? reported : "";

        // Modify a copy, because an in-process sender may still use the original message.
        var copy = request.Descriptor.Parser.ParseFrom(request.ToByteString());
        user.SetValue(copy, FormatUser(caller, remark));
        return (copy, remark);
    }

    private static IMessage ApplyCaller(IMessage request, Caller caller) => request switch
    {
        // A match would reveal the text that the response omits.
        AlertsQuery query when ViewerRedactor.AppliesTo(caller) => new AlertsQuery(query) { IgnoreJobOutput = true },
        AlertsPull pull when ViewerRedactor.AppliesTo(caller) => new AlertsPull(pull) { IgnoreJobOutput = true },

        // A log cursor belongs to the caller who started the search, because polls consume lines and are not audited.
        LogSearch search => new LogSearch(search) { Owner = caller.Id },
        LogPoll poll => new LogPoll(poll) { Owner = caller.Id },
        _ => request,
    };

    private static string FormatUser(Caller caller, string remark) =>
        remark.Length == 0 || $"{caller.Name} " == AlertsState.RuleUserPrefix ? caller.Name

        // Prefer the login name, because all users with access to the data directory share the local certificate.
        : caller.Credential == "local" ? remark
        : $"{caller.Name} ({remark})";

    private static bool IsUnconfirmed(Exception? exception) => exception is not null
        && (exception is DatabaseUnavailableError { Failure: DatabaseFailure.UnconfirmedCommit }
            || IsUnconfirmed(exception.InnerException));

    /// <summary>Names the client in a query, because scope filters and the proxy of a shared database hide its address.</summary>
    private object ApplyQueryOwner(object message, Address client)
    {
        var request = message switch
        {
            TopQuery query => new TopQuery(query) { Owner = client.ToString() },
            ReplayQuery query => new ReplayQuery(query) { Owner = client.ToString() },
            PromQLRequest query => new PromQLRequest(query) { Owner = client.ToString(), IsLocal = false },
            _ => message,
        };
        if (request != message)
        {
            _queryOwners.Add(client);
        }

        return request;
    }

    private void Handle(Caller? caller, object message)
    {
        if (caller is null || RequestCatalog.Find(message) is not { } definition)
        {
            var reason = caller is null ? "cannot identify the sender" : $"unsupported request {message.GetType().Name}";
            Sender.Tell(new QueryRefused { Reason = QueryRefusal.NotAuthorized, Text = reason }, Self);
            return;
        }

        var request = ApplyCaller((IMessage)message, caller);
        definition = definition.ApplyConfigKind(request, _dependencies.FindConfigKind);
        if (definition.GetDenialReason(caller, request) is { } denialReason)
        {
            RecordDenial(definition.CreateDenial(caller, request, denialReason));
            Sender.Tell(new QueryRefused { Reason = QueryRefusal.NotAuthorized, Text = denialReason }, Self);
        }
        else if (definition.Describe(request) is { } auditEvent)
        {
            ExecuteCommandAsync(definition, caller, request, auditEvent).PipeTo(Sender, Self);
        }
        else
        {
            ExecuteQuery(definition, caller, request);
        }
    }

    private void ExecuteQuery(RequestDefinition definition, Caller caller, IMessage request)
    {
        // Metrics contain nothing to redact.
        var isRedacted = ViewerRedactor.AppliesTo(caller) && definition.GetPermission(request) != Permission.ReadMetrics;
        if (caller.Scope is not null || definition.Target == RequestTarget.Local || (isRedacted && !Sender.Path.Address.HasGlobalScope))
        {
            ExecuteAsync(definition, caller, request, QueryTimeout)
                .PipeTo(Sender, Self, result => isRedacted ? ViewerRedactor.Redact(result.Response) : result.Response);
        }
        else if (isRedacted)
        {
            GetViewerProxy(Sender).Forward(request);
        }
        else
        {
            // Forward to preserve the sender, which identifies viewers, long polls and history streams. Responses bypass this actor.
            _dependencies.Router.Forward(request);
        }
    }

    private IActorRef GetViewerProxy(IActorRef client)
    {
        if (!_viewerProxies.TryGetValue(client, out var proxy))
        {
            var router = _dependencies.Router;
            proxy = Context.ActorOf(
                Props.Create(() => new DashboardProxy(client, router, QueryTimeout, ViewerRedactor.Redact)),
                ClientProxyName.Create(client.Path.Address, _nextProxyId++));
            Context.WatchWith(proxy, new ProxyTerminated(client));
            _viewerProxies.Add(client, proxy);
        }

        return proxy;
    }

    private void RecordDenial(RequestDenied denial) =>
        _dependencies.AuditLog.Append(denial.Caller, denial.Event with { Outcome = AuditOutcome.Denied });

    private async Task<IMessage> ExecuteCommandAsync(RequestDefinition definition, Caller caller, IMessage original, AuditEvent auditEvent)
    {
        var startTime = _dependencies.Time.GetUtcNow();
        var (request, remark) = ApplyCallerName(original, caller);
        var (response, outcome, item) = await ExecuteAsync(definition, caller, request, CommandTimeout).ConfigureAwait(false);
        auditEvent = auditEvent with { Remark = remark, Outcome = outcome, Error = (response as QueryRefused)?.Text ?? "" };
        var events = CommandOutcomes.Describe(auditEvent, request, response, item, _dependencies.FindConfigKind);
        foreach (var batch in events.Chunk(AuditLog.MaxBatchSize))
        {
            foreach (var completed in batch)
            {
                _dependencies.AuditLog.Append(completed.ToEntry(caller.Name, caller.Credential, startTime));
            }

            await _dependencies.AuditLog.FlushAsync().ConfigureAwait(false);
        }

        return response;
    }

    private async Task<(IMessage Response, AuditOutcome Outcome, ConfigItem? Item)> ExecuteAsync(
        RequestDefinition definition, Caller caller, IMessage request, TimeSpan timeout)
    {
        IMessage response;
        ConfigItem? unfilteredItem = null;
        try
        {
            response = await (caller.Scope is { } scope
                ? ScopeContext.ExecuteAsync(scope, request, SendInnerAsync, context => definition.ScopeFilter!(request, context))
                : SendAsync(request, caller, timeout)).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return (new QueryRefused { Reason = QueryRefusal.Unavailable, Text = "the request timed out" }, AuditOutcome.Unknown, null);
        }
        catch (Exception e) when (IsUnconfirmed(e))
        {
            return (ToRefusal(e, request), AuditOutcome.Unknown, (e as ConfigError)?.UnconfirmedItem);
        }
        catch (Exception e)
        {
            response = ToRefusal(e, request);
        }

        var outcome = response switch
        {
            QueryRefused { Reason: QueryRefusal.NotAuthorized } => AuditOutcome.Denied,
            QueryRefused => AuditOutcome.Failed,
            _ => AuditOutcome.Succeeded,
        };
        return (response, outcome, unfilteredItem ?? (response as ConfigResult)?.Item);

        // The audit log records the whole entry, including the keys that are hidden from a scoped caller.
        async Task<IMessage> SendInnerAsync(IMessage inner)
        {
            var result = await SendScopedAsync(inner, caller, timeout).ConfigureAwait(false);
            unfilteredItem = (result as ConfigResult)?.Item ?? unfilteredItem;
            return result;
        }
    }

    /// <summary>Converts exceptions from local handlers to error responses so that the scope filter can inspect or replace them.</summary>
    private async Task<IMessage> SendScopedAsync(IMessage request, Caller caller, TimeSpan timeout)
    {
        try
        {
            return await SendAsync(request, caller, timeout).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not AskTimeoutException && !IsUnconfirmed(e))
        {
            return ToRefusal(e, request);
        }
    }

    private Task<IMessage> SendAsync(IMessage request, Caller caller, TimeSpan timeout) =>
        RequestCatalog.Find(request)?.Target == RequestTarget.Local
            ? Task.Run(() => _dependencies.GetHandler(request.GetType())(request, caller))
            : _dependencies.Router.Ask<IMessage>(request, timeout);

    private QueryRefused ToRefusal(Exception exception, IMessage request)
    {
        switch (exception)
        {
            case QueryRefusedException e:
                return e.Refusal;
            case ConfigError e:
                return e.ToResponse();
            case DatabaseUnavailableError { Failure: not DatabaseFailure.InvalidData }:
                return new QueryRefused { Reason = QueryRefusal.Unavailable, Text = exception.Message };
            case UserError e:
                return new QueryRefused { Text = e.Message, Field = e.Field, Detail = e.Detail };
            case HoconException:
                return new QueryRefused { Text = exception.Message };
            default:
                _log.Error(exception, "Failed to handle {Request}", request.GetType().Name);
                return new QueryRefused { Reason = QueryRefusal.Unavailable, Text = "the request failed on the seed; see the seed log" };
        }
    }
}
