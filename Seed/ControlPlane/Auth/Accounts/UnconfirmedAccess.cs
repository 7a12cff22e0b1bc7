namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>
/// The users and credentials that were restored from a backup. They may have been revoked since, so they are refused until an admin
/// confirms them. <c>DATA/seed/unconfirmed-access</c> lists their IDs. An empty file, as an interrupted restore leaves it, refuses all.
/// </summary>
internal sealed class UnconfirmedAccess
{
    public const string FileName = "unconfirmed-access";

    public const string Message =
        "users and tokens that were restored from a backup have no access until an admin runs `clustermonitor user confirm` on the "
            + "seed host";

    /// <summary>The IDs of the users and credentials, or null for all of them.</summary>
    private readonly HashSet<string>? _ids;

    private UnconfirmedAccess(HashSet<string>? ids) => _ids = ids;

    public static UnconfirmedAccess None { get; } = new([]);

    public static UnconfirmedAccess All { get; } = new(ids: null);

    public bool IsEmpty => _ids is { Count: 0 };

    /// <exception cref="UserError">The file cannot be read.</exception>
    public static UnconfirmedAccess Read(DataFolder folder)
    {
        var path = GetPath(folder);
        try
        {
            if (!PathProbe.FileExists(path))
            {
                return None;
            }

            return File.ReadAllLines(path) is { Length: > 0 } ids ? new UnconfirmedAccess([.. ids]) : All;
        }
        catch (FileNotFoundException)
        {
            return None; // The file was deleted after the check.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "read", e);
        }
    }

    /// <summary>Returns all users and credentials of a snapshot. Sessions are covered by their users.</summary>
    /// <param name="otherIds">The IDs of the credentials that are not accounts.</param>
    public static UnconfirmedAccess From(AccountSnapshot accounts, IEnumerable<string> otherIds) => new(
    [
        .. otherIds,
        .. accounts.Users.Values.Select(user => user.Id),
        .. accounts.Tokens.Values.Select(token => token.Hash),
        .. accounts.WallLinks.Values.Select(link => link.Hash),
        .. accounts.Invitations.Values.Select(invitation => invitation.Hash),
    ]);

    /// <param name="id">The ID of a user or join token, the hash of an API token or link, or the serial number of a login.</param>
    public bool Contains(string id) => _ids?.Contains(id) ?? true;

    /// <exception cref="UserError">The file cannot be written or deleted.</exception>
    public void Save(DataFolder folder)
    {
        var path = GetPath(folder);
        try
        {
            if (IsEmpty)
            {
                File.Delete(path);
            }
            else
            {
                FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes(string.Join('\n', _ids ?? [])), FileModes.OwnerFile);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write", e);
        }
    }

    private static string GetPath(DataFolder folder) => Path.Combine(folder.SeedDirectory, FileName);
}
