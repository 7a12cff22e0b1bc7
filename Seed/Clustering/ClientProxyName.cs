using System.Buffers.Text;

namespace ClusterMonitor.Seed.Clustering;

/// <summary>Encodes the address of a client in the name of its proxy actor.</summary>
internal static class ClientProxyName
{
    private const string Prefix = "client";

    /// <param name="id">Makes the name unique, because a client has one proxy per pending request.</param>
    public static string Create(Address client, long id) =>
        $"{Prefix}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(client.ToString()))}.{id}";

    /// <summary>Returns the address of the client that sent a request, either directly or through a proxy.</summary>
    public static Address GetClientAddress(IActorRef sender) =>
        sender.Path.Elements is ["user", SeedPaths.Router or SeedPaths.Dashboards, var name] && name.Split('.') is [Prefix, var encoded, _]
        && Base64Url.IsValid(encoded) && Address.TryParse(Encoding.UTF8.GetString(Base64Url.DecodeFromChars(encoded)), out var client)
            ? client
            : sender.Path.Address;
}
