using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Applying;

/// <summary>Executes the <see cref="ChangeChecks"/> request of a caller without a scope.</summary>
internal static class CheckBatchHandler
{
    /// <summary>A spelling suggestion compares the names of all checks.</summary>
    private const int MaxSuggestions = 20;

    public static IMessage Apply(ConfigService service, ChangeChecks request, Caller caller)
    {
        var batch = new CheckBatch(request);
        using (FileReadScope.Begin())
        {
            foreach (var name in batch.Names)
            {
                batch.Add(name, Read(service, name, suggestsNames: batch.ErrorCount < MaxSuggestions));
            }
        }

        return batch.Complete(service.ApplyAll(batch.Transaction, caller));
    }

    private static IMessage Read(ConfigService service, string name, bool suggestsNames)
    {
        try
        {
            return suggestsNames
                ? service.Get(ChecksFile.Kind, name)
                : service.Find(ChecksFile.Kind, name) ?? throw EntryValidator.CreateNotFoundError(ChecksFile.Kind, name, candidates: []);
        }
        catch (ConfigError e)
        {
            return e.ToResponse();
        }
    }
}
