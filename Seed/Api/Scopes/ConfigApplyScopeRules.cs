using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Api.Scopes;

/// <summary>The scope rules for exports and files. Each entry passes through the <see cref="ConfigScopeRules"/>.</summary>
internal static class ConfigApplyScopeRules
{
    public static async Task<IMessage> ApplyAsync(ExportConfig request, ScopeContext context)
    {
        var response = await ConfigScopeRules.ApplyAsync(new ListConfig { Kind = request.Kind }, context).ConfigureAwait(false);
        if (response is not ConfigList list)
        {
            return response;
        }

        var entries = list.Items.Where(item => item.Source == ConfigItemSource.Store).Select(item =>
            KeyValuePair.Create(item.Name, HoconReader.Read(item.Body, item.Name).Without(ControlPlane.Auth.Accounts.WallLink.HashKey)));
        return new ConfigExport { Text = ConfigDocument.Render(request.Kind, entries) };
    }

    public static async Task<IMessage> ApplyAsync(ApplyConfig request, ScopeContext context)
    {
        var scoped = new ApplyConfig { DryRun = request.DryRun, User = request.User, SkipRejected = request.SkipRejected };
        var collector = context.WithInterceptor(inner => Collect(inner, scoped));
        List<ConfigApplyError> errors = [];
        List<DeleteConfig> deletions = [.. request.Deletions];
        var listed = request.Entries.Select(entry => (entry.Kind, entry.Name)).ToHashSet();
        foreach (var kind in request.PruneKinds)
        {
            var response = await ConfigScopeRules.ApplyAsync(new ListConfig { Kind = kind }, context).ConfigureAwait(false);
            AddError(kind, "", response);
            deletions.AddRange(((response as ConfigList)?.Items ?? [])
                .Where(item => item.Source == ConfigItemSource.Store && !listed.Contains((kind, item.Name)))
                .Select(item => new DeleteConfig { Kind = kind, Name = item.Name }));
        }

        foreach (var entry in request.Entries)
        {
            AddError(entry.Kind, entry.Name, await ConfigScopeRules.ApplyAsync(entry, collector).ConfigureAwait(false));
        }

        foreach (var deletion in deletions)
        {
            AddError(deletion.Kind, deletion.Name, await ConfigScopeRules.ApplyAsync(deletion, collector).ConfigureAwait(false));
        }

        return errors.Count > 0 && !request.SkipRejected
            ? ConfigDocument.CreateFailure(errors)
            : await context.SendAsync<ConfigApplyResult>(scoped, result => Filter(result, errors)).ConfigureAwait(false);

        void AddError(string kind, string name, IMessage response)
        {
            if (response is QueryRefused refusal)
            {
                errors.Add(new ConfigApplyError { Kind = kind, Name = name, Refusal = refusal });
            }
        }
    }

    public static async Task<IMessage> ApplyAsync(ChangeChecks request, ScopeContext context)
    {
        var batch = new CheckBatch(request);
        foreach (var name in batch.Names)
        {
            var query = new GetConfig { Kind = ChecksFile.Kind, Name = name };
            batch.Add(name, await ConfigScopeRules.ApplyAsync(query, context).ConfigureAwait(false));
        }

        var response = await ApplyAsync(batch.Transaction, context).ConfigureAwait(false);
        return response is ConfigApplyResult result ? batch.Complete(result) : response;
    }

    /// <summary>Adds a change that the scope rules have accepted to the transaction. Returns null for other requests.</summary>
    private static ConfigResult? Collect(IMessage request, ApplyConfig transaction)
    {
        switch (request)
        {
            case PutConfig entry:
                transaction.Entries.Add(entry);
                return new ConfigResult();
            case DeleteConfig deletion:
                transaction.Deletions.Add(deletion);
                return new ConfigResult();
            default:
                return null;
        }
    }

    /// <summary>Warnings and the previous locations of a check can name hidden checks and nodes.</summary>
    /// <param name="skipped">The errors of the entries that the scope rules have left out.</param>
    private static ConfigApplyResult Filter(ConfigApplyResult result, List<ConfigApplyError> skipped)
    {
        result.Errors.Add(skipped);
        result.ErrorCount += skipped.Count;
        result.Warnings.Clear();
        foreach (var change in result.Changes.Where(change => change.Kind == ChecksFile.Kind))
        {
            var visible = change.Keys.Where(key => key.HasAfter || !CheckNodeRules.NamesNodes(key.Key)).ToList();
            foreach (var key in visible.Where(key => CheckNodeRules.NamesNodes(key.Key)))
            {
                key.ClearBefore();
            }

            change.Keys.Clear();
            change.Keys.Add(visible);
        }

        return result;
    }
}
