using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Configuration.Applying;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Adds the status and sentence of rules to the responses of configuration requests.</summary>
/// <param name="router">The actor that routes requests to the monitoring actors.</param>
internal sealed class RuleRequestHandler(ICanTell router)
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Replaces the default window with the one that the entry inherits, which depends on the entry's <c>for</c>.</summary>
    public static ConfigItem AdjustDefaults(string kind, ConfigItem item)
    {
        const string Key = ThresholdCondition.AverageKey;
        if (kind != RulesDocument.RulesKey || DefaultRules.Document.Find([kind, item.Name]) is not HoconObject defaults
            || item.DefaultBody.Length == 0 || HoconReader.Read(item.Body, item.Name) is var body && body.TryGet(Key, out _)
            || InheritedValues.Adjust(body.Over(defaults)).Find([Key]) is not { } window)
        {
            return item;
        }

        return new ConfigItem(item) { DefaultBody = ConfigJson.Serialize(InheritedValues.WithField(defaults, Key, window)) };
    }

    /// <summary>Adds the status of each rule, or the on-call shifts. They are omitted if the alerts actor is unavailable.</summary>
    public async Task<IMessage> AddStatusAsync(ListConfig request, ConfigList list)
    {
        if (request is { Kind: RulesDocument.RoutesKey, DisabledOnly: false })
        {
            list.OnCall.Add((await AskAsync(new RuleStatusQuery { OnCall = true }).ConfigureAwait(false) as RuleStatusList)?.OnCall ?? []);
        }

        if (request is not { Kind: RulesDocument.RulesKey, DisabledOnly: false })
        {
            return list;
        }

        var statuses = (await AskAsync(new RuleStatusQuery()).ConfigureAwait(false) as RuleStatusList)?.Rules;
        return new ConfigList { Items = { list.Items.Select(item => Describe(item, statuses?.GetValueOrDefault(item.Name))) } };
    }

    /// <summary>Stores an entry. A rule is first compared with the metrics that the nodes report.</summary>
    public async Task<IMessage> PutAsync(PutConfig request, ConfigService service, Caller caller)
    {
        if (request.Kind != RulesDocument.RulesKey)
        {
            return service.Put(request, caller);
        }

        var draft = service.Preview(request.Kind, request.Name, request.Body, caller);
        var warnings = (await GetWarningsAsync(new() { [request.Name] = draft }).ConfigureAwait(false))[request.Name].ToList();
        if (FindShorthandError(draft, warnings) is { } error)
        {
            throw error;
        }

        var result = service.Put(request, caller);
        result.Item = AdjustDefaults(request.Kind, result.Item);
        result.Warnings.Add(warnings.Select(warning => warning.Text));
        result.FieldWarnings.Add(warnings.Where(warning => warning.Field.Length > 0));
        return result;
    }

    /// <summary>Applies a request, and compares its changed rules with the metrics that the nodes report.</summary>
    public async Task<IMessage> ApplyAsync(ApplyConfig request, ConfigService service, Caller caller)
    {
        var rules = new ApplyConfig { Entries = { request.Entries.Where(entry => entry.Kind == RulesDocument.RulesKey) }, DryRun = true };
        var drafts = service.Plan(rules, service.Snapshot, caller).Changes
            .ToDictionary(change => change.Name, change => HoconReader.Read(change.Body!, change.Name));
        var warnings = await GetWarningsAsync(drafts).ConfigureAwait(false);
        foreach (var (name, draft) in drafts)
        {
            if (FindShorthandError(draft, warnings[name]) is { } error)
            {
                return ConfigDocument.CreateFailure([new() { Kind = RulesDocument.RulesKey, Name = name, Refusal = error.ToResponse() }]);
            }
        }

        var result = service.ApplyAll(request, caller);
        if (result.ErrorCount == 0)
        {
            result.Warnings.Add(warnings.SelectMany(rule => rule).Select(warning => warning.Text).Take(ConfigPlanner.MaxWarnings));
        }

        return result;
    }

    private static ConfigError? FindShorthandError(HoconObject draft, IEnumerable<FieldWarning> warnings)
    {
        if (warnings.Any(warning => warning.Field == "metric") && draft.Find(["metric"]) is HoconScalar metric
            && SummaryColumn.All.FirstOrDefault(column => column.FilterWord == metric.Text) is { } column)
        {
            var detail = $"must be a full name, such as {column.Metric}; only `rule add` and the forms accept {metric.Text}";
            return new ConfigError(QueryRefusal.Unspecified, $"metric {detail}") { Field = "metric", Detail = detail };
        }

        return null;
    }

    private static ConfigItem Describe(ConfigItem item, RuleStatus? status)
    {
        var described = new ConfigItem(AdjustDefaults(RulesDocument.RulesKey, item)) { RuleStatus = status };
        if (ReadRule(item) is not { } rule)
        {
            return described;
        }

        described.Sentence = RuleSentence.Format(rule);
        described.Topic = RuleTopics.Get(rule);

        // Many metrics of the monitor itself have a series only while something fails.
        if (status is { State: "no-data", Warning: "" } && item.Source == ConfigItemSource.Default
            && !rule.Metric.StartsWith("monitor.", StringComparison.Ordinal))
        {
            described.RuleStatus = new RuleStatus(status) { Unused = true };
        }

        return described;
    }

    /// <summary>Also reads a disabled rule. Returns null if the rule is invalid, which its entry reports if it is enabled.</summary>
    private static Rule? ReadRule(ConfigItem item)
    {
        try
        {
            return item.Source == ConfigItemSource.Default
                ? DefaultRules.RuleSet.Find(item.Name)
                : StoredRuleReader.ReadRule(item.Name, HoconReader.Read(item.Body, item.Name).WithoutEnabledKey()).Rule;
        }
        catch (HoconException)
        {
            return null;
        }
    }

    /// <summary>Returns a warning for each valid rule whose metric no node reports, by rule name.</summary>
    private async Task<ILookup<string, FieldWarning>> GetWarningsAsync(Dictionary<string, HoconObject> drafts)
    {
        var rules = drafts.Select(draft => StoredRuleReader.ReadRule(draft.Key, draft.Value).Rule).OfType<Rule>();
        var query = RuleStatusReader.CreateValidationQuery(rules);
        var response = query is null ? new RuleStatusList() : await AskAsync(query).ConfigureAwait(false);
        if (response is not RuleStatusList statuses)
        {
            var text = $"cannot verify that a node reports the metrics of the rule: {(response as QueryRefused)?.Text}";
            return query!.Drafts.Keys.Take(1).ToLookup(name => name, _ => new FieldWarning { Text = text });
        }

        return statuses.Rules.Where(rule => rule.Value.FieldWarning is not null)
            .ToLookup(rule => rule.Key, rule => rule.Value.FieldWarning);
    }

    private async Task<IMessage> AskAsync(IMessage query)
    {
        try
        {
            return await router.Ask<IMessage>(query, StatusTimeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new QueryRefused { Text = "the request timed out" };
        }
    }
}
