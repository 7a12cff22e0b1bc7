using ClusterMonitor.Seed.Audit;

namespace ClusterMonitor.Seed.Tests.Audit;

internal static class AuditStoreExtensions
{
    public static IList<AuditEntry> ReadAll(this AuditStore store) =>
        store.Query(new AuditQuery { ToMs = long.MaxValue }, includeAdminOnly: true).Entries;
}
