using ClusterMonitor.Seed.Api.Scopes;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Api;

/// <summary>The component that handles a request.</summary>
internal enum RequestTarget
{
    /// <summary>The <see cref="RequestHandler"/> registered for the request type on the seed that received the request.</summary>
    Local,

    /// <summary>The <see cref="RequestRouter"/>. Used for requests that require a node lookup or involve multiple actors.</summary>
    Router,

    Fleet,
    Alerts,
    Checks,
    Reports,
    Workloads,
    Actions,
    History,
}

/// <summary>Handles an authorized request. Handlers run on the thread pool and may block.</summary>
/// <returns>
/// The response, or <see cref="QueryRefused"/>. The pipeline converts a thrown <see cref="UserError"/> to an error response.
/// </returns>
internal delegate Task<IMessage> RequestHandler(IMessage request, Caller caller);

/// <summary>
/// Executes a request for a scoped caller. The filter can reject or narrow the request, and removes out-of-scope data.
/// </summary>
internal delegate Task<IMessage> ScopeFilter<in TRequest>(TRequest request, ScopeContext context);

/// <summary>Resolves the effective definition for a request, for example by applying config kind permissions.</summary>
internal delegate RequestDefinition RequestDefinitionResolver(RequestDefinition definition, IMessage request);

/// <summary>Declares how the <see cref="RequestPipeline"/> processes a request type.</summary>
/// <param name="Describe">Describes a command for the audit log. Returns null for queries and dry runs.</param>
/// <param name="ScopeFilter">The filter for scoped callers, or null to deny all requests from scoped callers.</param>
internal sealed record RequestDefinition(
    Type Type,
    Func<IMessage, Permission> GetPermission,
    RequestTarget Target,
    Func<IMessage, AuditEvent?> Describe,
    ScopeFilter<IMessage>? ScopeFilter)
{
    /// <summary>
    /// Returns a definition that uses the permissions of the requested config kind. The default permission from the catalog applies to
    /// unknown kinds, and is the minimum that the link filter requires before a request reaches the pipeline.
    /// </summary>
    public RequestDefinition ApplyConfigKind(IMessage request, Func<string, IConfigKind?> findKind)
    {
        var (name, isChange) = request switch
        {
            ListConfig r => (r.Kind, false),
            GetConfig r => (r.Kind, false),
            ExportConfig r => (r.Kind, false),
            PutConfig r => (r.Kind, true),
            DeleteConfig r => (r.Kind, true),
            _ => ((string?)null, false),
        };
        return name is null || findKind(name) is not { } kind ? this : this with
        {
            GetPermission = _ => isChange ? kind.WritePermission : kind.ReadPermission,
            Describe = r => Describe(r) is { } auditEvent
                ? auditEvent with { IsAdminOnly = kind.ReadPermission.HasFlag(Permission.Administer) }
                : null,
        };
    }

    /// <summary>Returns the reason for denying the request, or null if the request is allowed.</summary>
    public string? GetDenialReason(Caller caller, IMessage request) =>
        GetPermission(request) is var permission && !caller.Has(permission)
            ? PermissionMessages.FormatDenial(
                caller, caller.HasCertificate && RequiresAdminToGrant(request) ? Permission.Administer : permission)
        : caller.Scope is not null && ScopeFilter is null ? "this request is not available to users or tokens with a scope"
        : null;

    /// <summary>Describes a denied request for the audit log.</summary>
    public RequestDenied CreateDenial(Caller caller, IMessage request, string reason) => new(
        caller, (Describe(request) ?? CommandDescriptions.DescribeQuery(request)) with { Error = reason });

    /// <summary>Used only to report the required role in the error message. The token handler enforces the requirement.</summary>
    private static bool RequiresAdminToGrant(IMessage request) =>
        request is CreateJoinToken { Role: PeerRoles.Operator or PeerRoles.Admin or PeerRoles.Seed } or CreateJoinToken { Fleet: true };
}

/// <summary>Asks the <see cref="RequestPipeline"/> for the <see cref="Permission"/> that changes to a config kind require.</summary>
internal sealed record WritePermissionQuery(string Kind);

/// <summary>Asks the <see cref="RequestPipeline"/> to audit a request that the link filter or the web server denied.</summary>
internal sealed record RequestDenied(Caller Caller, AuditEvent Event);
