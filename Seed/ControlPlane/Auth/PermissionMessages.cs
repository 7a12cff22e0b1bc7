namespace ClusterMonitor.Seed.ControlPlane.Auth;

internal static class PermissionMessages
{
    /// <summary>Explains why a caller lacks a permission and how to obtain it.</summary>
    public static string FormatDenial(Caller caller, Permission permission)
    {
        var role = Role.All.First(r => r.Permissions.HasFlag(permission));
        if (caller.HasCertificate)
        {
            var requirement = role == Role.Admin ? "the admin role" : "an operator certificate";
            return $"permission denied: {requirement} is required; "
                + $"{(OperatingSystem.IsWindows() ? "run as administrator" : "use sudo")} on the seed host, or log in with a token from "
                + $"`clustermonitor join-token create --role {role.Name}`";
        }

        var createToken = $"create a token with `clustermonitor token create NAME --role {role.Name}`";
        return caller.Role.Permissions.HasFlag(permission) ? $"the purpose of this token does not permit the request; {createToken}"
            : caller.Credential == "token" ? $"this request requires the {role.Name} role; {createToken}"
            : $"this request requires the {role.Name} role; to grant it, run `clustermonitor user invite NAME --role {role.Name}`";
    }
}
