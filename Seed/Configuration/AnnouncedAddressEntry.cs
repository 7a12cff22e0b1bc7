using System.Text.Json.Nodes;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Stores the address that this seed announces to its agents.</summary>
/// <param name="standbyName">The name of this seed if it is a standby with its own database; otherwise, null.</param>
internal sealed class AnnouncedAddressEntry(ConfigStore store, string? standbyName)
{
    private const string Kind = "seed-addresses";

    /// <summary>The first seed is not identified by its name, which changes when it moves to another host.</summary>
    private string Name => standbyName ?? "@first";

    /// <summary>Returns an empty string if no address has been announced.</summary>
    public string Read() => (store.Current.Find(Kind, Name)?.ParseBody().Find(["address"]) as HoconScalar)?.Text ?? "";

    public void Write(HostPort address, string author) =>
        store.Update(author, _ => [new ConfigChange(Kind, Name, new JsonObject { ["address"] = address.ToString() }.ToJsonString())]);
}
