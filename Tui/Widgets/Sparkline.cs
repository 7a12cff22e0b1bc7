namespace ClusterMonitor.Tui;

/// <summary>The last minute as one row of little columns, the newest on the right.</summary>
internal static class Sparkline
{
    /// <summary>
    /// Draws the highest value of each <paramref name="secondsPerCell"/> seconds. These start at multiples of their length, so a column
    /// keeps its value as it moves, and the row moves once per column: moving is what sparklines cost on a slow link.
    /// </summary>
    public static void Draw(TableCell place, CpuTrail trail, long lastSecond, int secondsPerCell, bool stale)
    {
        var theme = place.Theme;
        var width = place.Place.Width;
        for (var i = 0; i < width; i++)
        {
            var cell = (lastSecond / secondsPerCell) - (width - 1 - i);
            var value = trail.Peak(((cell + 1) * secondsPerCell) - 1, secondsPerCell);
            if (double.IsNaN(value))
            {
                continue;
            }

            var step = Math.Clamp((int)(value * theme.Spark.Length), 0, theme.Spark.Length - 1);
            place.Screen.Put(place.Place.X + i, place.Y, theme.Spark[step], place.In(stale ? theme.Faint : theme.Heat(value)));
        }
    }
}
