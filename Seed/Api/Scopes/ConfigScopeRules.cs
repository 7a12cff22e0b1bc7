using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>The scope rules for configuration requests. Scoped callers can read and modify only checks and wall links.</summary>
/// <remarks>
/// Checks are matched by their configured labels, because the resolved scope does not include disabled or newly created checks.
/// </remarks>
internal static class ConfigScopeRules
{
    private const string Kind = ChecksFile.Kind;
    private const string WallsKind = WallLinkDto.Kind;
    private const string AnyRevision = "*";

    public static Task<IMessage> ApplyAsync(ListConfigKinds request, ScopeContext context) => context.SendAsync<ConfigKindList>(
        request, list => new ConfigKindList { Kinds = { list.Kinds.Where(k => k.Name is Kind or WallsKind) } });

    public static Task<IMessage> ApplyAsync(ListConfig request, ScopeContext context) => request.Kind == WallsKind
        ? WallLinkScopeRules.ListAsync(request, context)
        : request.Kind != Kind ? RejectKindAsync(request.Kind)
        : context.SendAsync<ConfigList>(
            request, list => new ConfigList { Items = { list.Items.Where(i => IsInScope(i, context)).Select(i => Filter(i, context)) } });

    public static Task<IMessage> ApplyAsync(GetConfig request, ScopeContext context) => request.Kind == WallsKind
        ? WallLinkScopeRules.SendAsync(request.Name, context, _ => request)
        : WithCheckAsync(request.Kind, request.Name, context, item => item is not null && IsInScope(item, context)
            ? Task.FromResult<IMessage>(Filter(item, context))
            : RejectUnknownCheckAsync(request.Name));

    public static Task<IMessage> ApplyAsync(DeleteConfig request, ScopeContext context) => request.Kind == WallsKind
        ? WallLinkScopeRules.SendAsync(
            request.Name, context, item => new DeleteConfig(request) { Precondition = Pin(request.Precondition, item) })
        : WithCheckAsync(request.Kind, request.Name, context, item => item is not null && IsInScope(item, context)
            ? ChangeAsync(new DeleteConfig(request) { Precondition = Pin(request.Precondition, item) }, context)
            : RejectUnknownCheckAsync(request.Name));

    public static Task<IMessage> ApplyAsync(PutConfig request, ScopeContext context) => request.Kind == WallsKind
        ? WallLinkScopeRules.SendAsync(
            request.Name, context, item => new PutConfig(request) { Precondition = Pin(request.Precondition, item) }, canCreate: true)
        : WithCheckAsync(request.Kind, request.Name, context, async item =>
        {
            var body = HoconReader.Read(request.Body, $"{Kind}/{request.Name}");
            var current = item is null ? null : HoconReader.Read(item.Body, item.Name);
            if (!IsInScope(request.Name, body, context) || (item is not null && !IsInScope(item, context)))
            {
                return new QueryRefused
                {
                    Reason = QueryRefusal.NotAuthorized,
                    Text = "the name and labels of the check must be in your scope",
                };
            }

            if (CheckNodeRules.Validate(body, current, context) is { } error)
            {
                return error;
            }

            var scoped = new PutConfig(request)
            {
                Precondition = Pin(request.Precondition, item),
                Body = CheckNodeRules.RestoreHidden(request.Body, body, current, context),
            };
            return await CheckNameRules.ValidateAsync(request.Name, body, current, context).ConfigureAwait(false)
                ?? await ChangeAsync(scoped, context).ConfigureAwait(false);
        });

    /// <summary>A caller can test only a check that it could save.</summary>
    public static async Task<IMessage> ApplyAsync(TestCheckDraft request, ScopeContext context)
    {
        var dryRun = new PutConfig { Kind = Kind, Name = request.Name, Body = request.Body, DryRun = true };
        return await ApplyAsync(dryRun, context).ConfigureAwait(false) as QueryRefused
            ?? await WithCheckAsync(Kind, request.Name, context, TestAsync).ConfigureAwait(false);

        Task<IMessage> TestAsync(ConfigItem? item)
        {
            var current = item is null ? null : HoconReader.Read(item.Body, item.Name);
            var body = CheckNodeRules.RestoreHidden(request.Body, HoconReader.Read(request.Body, request.Name), current, context);
            return context.SendAsync<CheckTestResult>(new TestCheckDraft(request) { Body = body }, context.Responses.Filter);
        }
    }

    /// <summary>Removes the hidden nodes from the JSON body of a check. Returns null if the check is out of scope.</summary>
    /// <exception cref="HoconException">The body is malformed.</exception>
    public static string? FilterIfInScope(string name, string body, ScopeContext context) =>
        IsInScope(name, HoconReader.Read(body, name), context) ? CheckNodeRules.RemoveHidden(name, body, context) : null;

    private static Task<IMessage> RejectKindAsync(string kind) => ScopeContext.RejectAsync(
        QueryRefusal.NotAuthorized,
        $"users and tokens with a scope cannot access {FreeTextTruncator.Truncate(kind)}; they can configure only {Kind} and {WallsKind}");

    /// <summary>Returns a not-found error without spelling suggestions, which could reveal out-of-scope checks.</summary>
    private static Task<IMessage> RejectUnknownCheckAsync(string name) =>
        ScopeContext.RejectAsync(QueryRefusal.NotFound, $"{Kind}/{FreeTextTruncator.Truncate(name)} not found");

    /// <param name="handler">Called with the entry, even if it is out of scope, or with null if the entry does not exist.</param>
    private static async Task<IMessage> WithCheckAsync(
        string kind, string name, ScopeContext context, Func<ConfigItem?, Task<IMessage>> handler) => kind != Kind
        ? await RejectKindAsync(kind).ConfigureAwait(false)
        : await context.SendAsync(new GetConfig { Kind = kind, Name = name }).ConfigureAwait(false) switch
        {
            ConfigItem item => await handler(item).ConfigureAwait(false),
            QueryRefused { Reason: QueryRefusal.NotFound } => await handler(null).ConfigureAwait(false),
            var error => error,
        };

    private static Task<IMessage> ChangeAsync(IMessage request, ScopeContext context) => context.SendAsync<ConfigResult>(
        request,
        result => new ConfigResult
        {
            Created = result.Created,
            IsToggled = result.IsToggled,
            IsUnchanged = result.IsUnchanged,
            Item = result.Item is { } item ? Filter(item, context) : null,
        });

    /// <summary>Returns a precondition that fails if the entry is created or replaced after the scope check.</summary>
    private static ConfigPrecondition Pin(ConfigPrecondition? requested, ConfigItem? current)
    {
        var precondition = requested?.Clone() ?? new ConfigPrecondition();
        if (current is null)
        {
            precondition.IfNoneMatch.Add(AnyRevision);
        }
        else if (precondition.IfMatch.Count == 0 || precondition.IfMatch.Any(r => r == AnyRevision || r == current.Revision))
        {
            precondition.IfMatch.Clear();
            precondition.IfMatch.Add(current.Revision);
        }

        return precondition;
    }

    private static bool IsInScope(ConfigItem item, ScopeContext context) =>
        IsInScope(item.Name, HoconReader.Read(item.Body, item.Name), context);

    private static bool IsInScope(string name, HoconObject body, ScopeContext context)
    {
        try
        {
            return context.Scope.ContainsCheck(name, new ConfigBlock(body, name).GetDictionary("labels"));
        }
        catch (HoconException)
        {
            // Treat a check with invalid labels as out of scope, because the error message could reveal its name.
            return false;
        }
    }

    private static ConfigItem Filter(ConfigItem item, ScopeContext context) => new()
    {
        Name = item.Name,
        Body = CheckNodeRules.RemoveHidden(item.Name, item.Body, context),
        Source = item.Source,
        Revision = item.Revision,
        File = item.File,
        Line = item.Line,
        Author = item.Author,
        UpdatedMs = item.UpdatedMs,
    };
}
