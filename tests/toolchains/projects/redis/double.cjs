module.exports = async ({ data }) => data.n * 2
