using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using OtpNet;
using Scope = ClusterMonitor.Seed.ControlPlane.Auth.Scope;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Auth;

/// <summary>Creates credentials for tests. A seed that runs on the same data directory accepts them at once.</summary>
internal static class TestAccounts
{
    public const string Password = "correct horse";

    /// <summary>The key of the test vectors in RFC 6238.</summary>
    public const string TotpKey = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";

    private static readonly DateTimeOffset FarFuture = new(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly Lazy<string> LazyPasswordHash = new(() => Passwords.Hash(Password));

    public static string PasswordHash => LazyPasswordHash.Value;

    /// <summary>Adds a user who can sign in with <see cref="Password"/>.</summary>
    public static User AddUser(this AccountStore accounts, string name, Role role)
    {
        var user = User.Create(name, new AccessRights(role)) with { PasswordHash = PasswordHash };
        accounts.Update("test", _ => [user.ToChange()]);
        return user;
    }

    /// <summary>Enrolls a user with <see cref="TotpKey"/>, and returns the recovery codes.</summary>
    public static ImmutableArray<string> AddSecondFactor(this AccountStore accounts, User user)
    {
        var factor = SecondFactor.Create(user, TotpKey, out var recoveryCodes);
        accounts.Update("test", _ => [factor.ToChange(), (user with { IsEnrolled = true }).ToChange()]);
        return recoveryCodes;
    }

    public static void RequireSecondFactor(this AccountStore accounts, Role role) => accounts.Update(
        "test", _ => [new ConfigChange(TwoFactorPolicy.Kind, TwoFactorPolicy.Name, TwoFactorPolicy.CreateRequest(role.Name).Body)]);

    public static string GetCode(string key, DateTimeOffset time) => new Totp(Base32Encoding.ToBytes(key)).ComputeTotp(time.UtcDateTime);

    public static Session AddSession(this AccountStore accounts, User user, string secret)
    {
        var createdAt = new DateTimeOffset(2025, 12, 1, 8, 0, 0, TimeSpan.Zero);
        var session = new Session(Secrets.Hash(secret), user.Name, user.Id, createdAt, FarFuture, new ClientInfo("192.0.2.7", "Firefox"));
        accounts.Update("test", _ => [session.ToChange()]);
        return session;
    }

    /// <summary>Opens the accounts in the SQLite store of a data directory. An invalid entry fails the test.</summary>
    public static AccountStore Open(DataFolder folder, TimeProvider? time = null)
    {
        folder.CreateSubdirectory(folder.SeedDirectory);
        var store = new ConfigStore(ControlDatabase.CreateSqlite(folder.ConfigDatabaseFile), new ClockMonitor(time ?? TimeProvider.System));
        store.Refresh();
        return new AccountStore(store, time ?? TimeProvider.System, Assert.Fail);
    }

    /// <summary>Returns the secret of a new token.</summary>
    public static string CreateToken(this AccountStore accounts, string name, AccessRights rights, DateTimeOffset expiresAt, string author)
    {
        var secret = Secrets.Generate();
        var hash = Secrets.Hash(secret);
        accounts.Store.Update(
            author, config => [new ApiToken(ApiToken.CreateKey(name, hash, config), name, rights, hash, expiresAt).ToChange()]);
        return secret;
    }

    /// <summary>Deletes a user or token as the command on the seed host does.</summary>
    public static void Delete(this AccountStore accounts, string kind, string name, TimeProvider time) =>
        new ConfigService([new UserKind(accounts, time), new TokenKind(accounts, time)], accounts.Store, time)
            .Delete(new DeleteConfig { Kind = kind, Name = name }, new Caller("test", Role.Admin, "local"));

    /// <summary>Returns the secret of a new token that does not expire during the test.</summary>
    public static string CreateToken(DataFolder folder, Role role, Scope? scope = null, string? purpose = null, string name = "ann") =>
        Open(folder).CreateToken(role, scope, purpose, name);

    /// <inheritdoc cref="CreateToken(DataFolder, Role, Scope?, string?, string)"/>
    public static string CreateToken(
        this AccountStore accounts, Role role, Scope? scope = null, string? purpose = null, string name = "ann") => accounts.CreateToken(
            name,
            new AccessRights(role, scope, purpose is null ? null : TokenPurpose.All.Single(p => p.Name == purpose)),
            FarFuture,
            "test");
}
