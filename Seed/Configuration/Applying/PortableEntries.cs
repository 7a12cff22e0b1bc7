using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Applying;

/// <summary>Provides the stored entries as they appear in an export: without secrets and generated values.</summary>
internal static class PortableEntries
{
    /// <summary>Omits generated entries, and those that a config file overrides.</summary>
    public static IEnumerable<KeyValuePair<string, HoconObject>> GetAll(IConfigKind kind, ConfigSnapshot snapshot)
    {
        var fileEntries = kind.GetFileEntries(snapshot);
        foreach (var name in snapshot.GetAll(kind.Name).Keys.Where(name => !fileEntries.ContainsKey(name)))
        {
            if (Find(kind, name, snapshot) is { } body)
            {
                yield return KeyValuePair.Create(name, body);
            }
        }
    }

    public static HoconObject? Find(IConfigKind kind, string name, ConfigSnapshot snapshot) =>
        EntryValidator.ReadStored(kind, name, snapshot) is { } body ? kind.ToPortable(ConfigSecrets.Redact(kind, body), snapshot) : null;
}
